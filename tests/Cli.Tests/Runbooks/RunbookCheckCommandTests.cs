using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runbooks;

/// <summary>Tests <c>cavra runbook check</c>, which works without a server. See docs/guides/markdown-runbooks.md.</summary>
public sealed class RunbookCheckCommandTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cavra-pages-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task RunbookCheck_WikiPage_ListsStepsAndRequiredInputs()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("runbook", "check", WriteFile("disk.md", "# Disk\n\n```sh\ndf -h <mount>\n```\n\n1. Call them.\n"))).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("needs mount");
        cli.Out.ShouldContain("manual");
        cli.Out.ShouldContain("is not a runbook");
    }

    [Fact]
    public async Task RunbookCheck_PageWithSecret_WarnsWithLocation()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("runbook", "check", WriteFile("db.md", "# Db\n\n```sh\nPGPASSWORD=hunter2 psql\n```\n"))).ShouldBe(0, cli.Error);

        cli.Out.ShouldMention("db.md: warning: line 4, column 12 ... token");
    }

    [Fact]
    public async Task RunbookCheck_SkillDirectory_UsesSkillNameAsRunbookId()
    {
        WriteFile("SKILL.md", "---\nname: free-disk\ndescription: Frees a disk\nrunbook:\n  environments: [prod]\n---\n# Free it\n\n```sh\nrm -r /x\n```\n\n```sh\n# rollback\n```\n");
        using var cli = new CliTestHarness();

        (await cli.RunAsync("runbook", "check", _folder.FullName)).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("fix the unresolved items (1) before saving rb-free-disk");
    }

    [Fact]
    public async Task RunbookCheck_InvalidRunbook_FailsWithLocation()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("runbook", "check", WriteFile("a.md", "---\nrunbook:\n  id: rb-a\n---\n# A\n```sh\n# host: x\nls\n```\n"))).ShouldBe(ExitCodes.Failed);

        cli.Out.ShouldMention("a.md:7:1: host ... hosts?");
    }

    private string WriteFile(string name, string text)
    {
        var path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
