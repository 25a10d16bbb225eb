using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Evidence;

/// <summary>Tests the commands that give an auditor the public keys and the audit log.</summary>
public sealed class AuditorCommandTests
{
    [Fact]
    public async Task Key_SeveralKeys_PrintsOnePemFile()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/keys", """{"keys":[{"pem":"BEGIN\nnew\nEND\n"},{"pem":"BEGIN\nold\nEND"}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("evidence", "key")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("BEGIN\nnew\nEND\nBEGIN\nold\nEND\n");
    }

    [Fact]
    public async Task Log_WithFilters_SavesTheExportAndNeverOverwritesIt()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/audit/csv", "at,actor\n");
        using var cli = new CliTestHarness(api);
        string[] command = ["evidence", "log", "--action", "runbook.put", "--object", "OPS/12", "--since", "2027-01-01", "-o", "audit.csv"];

        (await cli.RunAsync(command)).ShouldBe(0, cli.Error);
        (await cli.RunAsync(command)).ShouldBe(ExitCodes.Usage);

        (await File.ReadAllTextAsync(Path.Combine(cli.Folder, "audit.csv"))).ShouldBe("at,actor\n");
        var path = api.Requests.ShouldHaveSingleItem().Path;
        foreach (var filter in new[] { "action=runbook.put", "object=OPS%2F12", "since=2027-01-01" }) path.ShouldContain(filter);
    }
}
