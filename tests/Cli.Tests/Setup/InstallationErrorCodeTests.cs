using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Setup;

public sealed class InstallationErrorCodeTests
{
    [Theory]
    [InlineData("backup_path_invalid", "backup text")]
    [InlineData("installation_not_found", "backup new --settings .")]
    [InlineData("backup_invalid", "restore text")]
    [InlineData("file_error", "restore missing")]
    [InlineData("answer_invalid", "worker token w --env moon --tenant acme")]
    [InlineData("answer_invalid", "worker token w --env dev")]
    [InlineData("worker_ca_unavailable", "worker token w --env dev --tenant acme")]
    public async Task Command_BadInput_StartsItsErrorWithACode(string code, string command)
    {
        using var cli = new CliTestHarness();
        cli.WithVariable("CAVRA_DATA", Path.Combine(cli.Folder, "data")).WriteFile("text", "not a backup");

        (await cli.RunAsync(command.Split(' '))).ShouldNotBe(ExitCodes.Ok);

        cli.Error.ShouldStartWith($"cavra: error: {code}: ");
    }
}
