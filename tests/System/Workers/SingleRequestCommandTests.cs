using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing.Ssh;
using Npgsql;

namespace Cavra.Actors.SystemTests.Workers;

[Collection(DefaultInstallationCollection.Name)]
public sealed class SingleRequestCommandTests(DefaultInstallationFixture fixture)
{
    private const string Runs = "(SELECT session_id FROM credential_leases WHERE credential_id = 'cred-single')";
    private readonly SharedLoginDriver _driver = new(fixture.Processes.Data);

    [SshHostsFact]
    public async Task Do_Read_NeedsOneRequestAndRunsOnceIfTheConnectionBreaks()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("single"));
        await _driver.PutKeyAsync("cred-single", hosts.KeyFile);
        await _driver.AddHostAsync("single", hosts["single"], "cred-single");

        (await RunReadAsync(null, "--ticket", "SINGLE-1")).Notices.ShouldMention("SINGLE-1 --close");
        (await RunReadAsync(null)).ShouldBe((1, ""));
        (await RunReadAsync("ticket_id")).Requests.ShouldBe(3, "the request, its retry and the WebSocket");
        (await RunReadAsync("credential.revoked")).Requests.ShouldBe(2, "the request and the WebSocket");
        await _driver.RunCliAsync("investigate", "SINGLE-2", "--env", "dev", "--as", "operator2");
        (await RunReadAsync(null)).Notices.ShouldMention("--ticket SINGLE-2 or SINGLE-1");

        (await CountAsync("execution_sessions WHERE ticket_id = 'SINGLE-1'")).ShouldBe(4);
        (await CountAsync($"execution_events WHERE event_type = 'credential.revoked' AND session_id IN {Runs}")).ShouldBe(5);
        (await CountAsync($"""
            execution_events e JOIN audit_log a ON a.xmin = e.xmin AND a.action = 'credential.lease'
            WHERE e.event_type = 'credential.leased' AND e.session_id IN {Runs}
            """)).ShouldBe(5, "a lease's event and audit entry share a transaction");
        foreach (var ticket in new[] { "SINGLE-1", "SINGLE-2" }) await _driver.RunCliAsync("investigate", ticket, "--close", "done");
        await _driver.RunCliAsync("host", "remove", "single", "--as", "admin");
        await StoredHistoryChecker.AssertHistoryValidAsync(fixture.Processes.Dev.Database);
    }

    private async Task<(int Requests, string Notices)> RunReadAsync(string? cutAt, params string[] options)
    {
        using var proxy = new ResponseCuttingProxy(fixture.Processes.Dev.Api, cutAt);
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        using var notices = new StringWriter(CultureInfo.InvariantCulture);
        var variables = new Dictionary<string, string> { ["CAVRA_API"] = proxy.Address, ["CAVRA_TOKEN"] = fixture.Processes.Dev.Tokens["operator2"] };
        var context = new CliContext
        {
            Out = output,
            Error = notices,
            In = TextReader.Null,
            GetVariable = variables.GetValueOrDefault,
            CurrentDirectory = fixture.Processes.Data.Root,
        };
        var code = await CliApplication.RunAsync(["do", "--hosts", "single", .. options, "--", "uname"], context).WaitAsync(TimeSpan.FromMinutes(2));
        (code, output.ToString()).ShouldBe((0, "Linux\n"), notices.ToString());
        // Each proxy is a new server to the CLI, which asks once for its version.
        return (proxy.CountSent(" HTTP/1.1\r\n") - 1, notices.ToString());
    }

    private async Task<long> CountAsync(string rows)
    {
        await using var source = NpgsqlDataSource.Create(fixture.Processes.Dev.Database);
        await using var command = source.CreateCommand($"SELECT count(*) FROM {rows}");
        return (long)(await command.ExecuteScalarAsync())!;
    }
}
