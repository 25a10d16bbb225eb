using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests the real apt with the host's own package database.</summary>
public sealed partial class HostRollbackSystemTests
{
    [Fact]
    public async Task Packages_RepositoryChangesDuringTheApproval_AsksAgainAndInstallsTheNewPlan()
    {
        const string Command = "sudo apt install thumbs=1.0";
        await BuildRepositoryAsync();
        var typed = _site.RunCliAsync("do", "--hosts", "signed", Command);
        var run = await FindWaitingRunAsync(typed, Command);
        (await _site.RunCliAsync("approvals", $"{run}")).ShouldContain("libthumb 1.1 (dependency)");
        await _site.RunOnWebAsync("unset TMPDIR; /packages publish");

        await _site.ApproveAsync(run, "waiting_for_approval");

        (await _site.RunOnWebAsync("/packages state")).ShouldBeEmpty();
        (await _site.RunCliAsync("approvals", $"{run}")).ShouldContain("libthumb 1.10 (dependency)");
        await _site.ApproveAsync(run, "completed");
        await typed;
        (await _site.RunOnWebAsync("/packages state")).ShouldBe("libthumb=1.10\nthumbs=1.0\nauto:libthumb");
        (await _site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("sudo apt-get remove -y libthumb thumbs");
    }

    [Fact]
    public async Task Packages_EarlierLineChangesThePlan_NeedsOneApproval()
    {
        await BuildRepositoryAsync();
        var run = await SubmitLinesAsync(["sudo /packages publish", "sudo apt install thumbs=1.0"]);
        (await _site.RunCliAsync("approvals", $"{run}")).ShouldContain("not known yet");

        await _site.ApproveAsync(run, "completed");

        (await _site.RunOnWebAsync("/packages state")).ShouldBe("libthumb=1.10\nthumbs=1.0\nauto:libthumb");
    }

    private async Task BuildRepositoryAsync()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/apt-get") && File.Exists("/usr/bin/mawk"), "needs apt and mawk");
        var source = Path.Combine(WorkingCopy.Root, "tests/WorkerAgent.Tests/HostChanges/apt-repository.sh");
        await SetupProgramRunner.RunAsync(_site.Hosts["web-1"].Root, "install", source, "packages");
        await _site.RunOnWebAsync("unset TMPDIR; /packages build && /packages reset");
    }
}
