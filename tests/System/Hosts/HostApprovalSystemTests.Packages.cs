using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Tests the real apt with the host's own package database.</summary>
public sealed partial class HostApprovalSystemTests
{
    [Fact]
    public async Task Packages_RepositoryChangesDuringTheApproval_AsksAgainAndInstallsTheNewPlan()
    {
        const string Command = "sudo apt install thumbs=1.0";
        await BuildRepositoryAsync();
        var typed = Site.RunCliAsync("do", "--hosts", "signed", Command);
        var run = await FindWaitingRunAsync(typed, Command);
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("libthumb 1.1 (dependency)");
        await Site.RunOnWebAsync("unset TMPDIR; /packages publish");

        await Site.ApproveAsync(run, "waiting_for_approval");

        (await Site.RunOnWebAsync("/packages state")).ShouldBeEmpty();
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("libthumb 1.10 (dependency)");
        await Site.ApproveAsync(run, "completed");
        await typed;
        (await Site.RunOnWebAsync("/packages state")).ShouldBe("libthumb=1.10\nthumbs=1.0\nauto:libthumb");
        (await Site.RunCliAsync("run", "logs", $"{run}")).ShouldContain("sudo apt-get remove -y libthumb thumbs");
    }

    [Fact]
    [CoveredBy(
        "HostApprovalSystemTests.Drift_ScriptRewritesTheFile_IsNotCalledUnchanged",
        "HostApprovalSystemTests.Packages_RepositoryChangesDuringTheApproval_AsksAgainAndInstallsTheNewPlan")]
    public async Task Packages_EarlierLineChangesThePlan_NeedsOneApproval()
    {
        await BuildRepositoryAsync();
        var run = await SubmitLinesAsync(["sudo /packages publish", "sudo apt install thumbs=1.0"]);
        (await Site.RunCliAsync("approvals", $"{run}")).ShouldContain("not known yet");

        await Site.ApproveAsync(run, "completed");

        (await Site.RunOnWebAsync("/packages state")).ShouldBe("libthumb=1.10\nthumbs=1.0\nauto:libthumb");
    }

    private async Task BuildRepositoryAsync()
    {
        TestPrograms.RequireInUsr("apt-get");
        TestPrograms.RequireInUsr("mawk");
        var source = Path.Combine(WorkingCopy.Root, "tests/WorkerAgent.Tests/HostChanges/apt-repository.sh");
        await SetupProgramRunner.RunAsync(Site.Hosts["web-1"].Root, "install", source, "packages");
        await Site.RunOnWebAsync("unset TMPDIR; /packages build && /packages reset");
    }
}
