using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Cli.Tests.Setup;

public sealed partial class InstallationErrorCodeTests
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

    [Fact]
    public void ReferencePage_ListsEveryCodeInTheSource()
    {
        var page = File.ReadAllText(Path.Combine(WorkingCopy.Root, "docs/reference/installation-errors.md"));
        string[] folders = ["Setup", "Backups", "Workers", "Processes"];

        var codes = folders.SelectMany(folder => Directory.GetFiles(Path.Combine(WorkingCopy.Root, "src/Cli", folder)))
            .SelectMany(file => CodeRegex().Matches(File.ReadAllText(file))).Select(match => match.Groups["code"].Value).ToList();

        codes.ShouldContain("replace_required");
        codes.Where(code => !page.Contains($"`{code}`", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    [GeneratedRegex("""(WithCode\(\s*|Code = )"(?<code>\w+)""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex CodeRegex();
}
