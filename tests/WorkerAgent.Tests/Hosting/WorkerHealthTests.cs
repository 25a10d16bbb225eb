using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Tests.Hosting;

public sealed class WorkerHealthTests : WorkerTestBase
{
    private static readonly Poller Poller = new(TimeSpan.FromSeconds(90), TimeSpan.FromMilliseconds(50));

    [Fact]
    public async Task Worker_SandboxCannotStart_SaysWhyAndRecoversWithoutRestart()
    {
        var program = WriteScript($"""
            [ "$1" != --version ] || exec {MachineSandboxSupport.FindProgram("bwrap", null)} --version
            echo "bwrap: setting up uid map: Permission denied" >&2; exit 1
            """);
        await StartWorkerAsync(options => options with { BubblewrapPath = program });

        Orchestrator.Registration!.Sandbox.ShouldBeEmpty();
        Orchestrator.Registration.Labels["cannot_run.dev-flex"].ShouldContain("setting up uid map");
        ReadCheck(WorkerReport.SandboxCheck).Status.ShouldBe(DiagnosticStatus.Failed);

        File.Copy(MachineSandboxSupport.FindProgram("bwrap", null)!, program + ".new");
        File.Move(program + ".new", program, overwrite: true);

        await Poller.UntilAsync(() => Orchestrator.Registration.Sandbox.Contains("dev-flex"));
        Orchestrator.Registration.Labels.ShouldNotContainKey("cannot_run.dev-flex");
        ReadCheck(WorkerReport.SandboxCheck).Status.ShouldBe(DiagnosticStatus.Ok);
        ReadCheck(WorkerReport.ConnectionCheck).Status.ShouldBe(DiagnosticStatus.Ok);
    }

    [Fact]
    public async Task Step_SandboxBrokeAfterHealthyStart_WithdrawsProfilesUntilRepaired()
    {
        var marker = Path.Combine(Folder, "broken");
        var program = WriteScript($"""
            [ -e {marker} ] || exec {MachineSandboxSupport.FindProgram("bwrap", null)} "$@"
            echo "bwrap: setting up uid map: Permission denied" >&2; exit 1
            """);
        await StartWorkerAsync(options => options with { BubblewrapPath = program });
        var assignment = OrchestratorStandIn.CreateAssignment(1, OrchestratorStandIn.CreateStep(1, "true"));
        (await Orchestrator.AssignSessionAsync(assignment)).Ok.ShouldBeTrue();

        await File.WriteAllTextAsync(marker, "");
        await Orchestrator.SendFrameAsync(OrchestratorStandIn.CreateCommand(assignment, 1));

        (await Orchestrator.WaitForFrameAsync<StepResultFrame>()).Reason.ShouldBe(StepReason.SandboxError);
        await Poller.UntilAsync(() => Orchestrator.Registration!.Sandbox.IsEmpty);
        Orchestrator.Registration!.Labels["cannot_run.dev-flex"].ShouldContain("setting up uid map");
        ReadCheck(WorkerReport.SandboxCheck).Status.ShouldBe(DiagnosticStatus.Failed);
        File.Delete(marker);
        await Poller.UntilAsync(() => Orchestrator.Registration.Sandbox.Contains("dev-flex"));
        ReadCheck(WorkerReport.SandboxCheck).Status.ShouldBe(DiagnosticStatus.Ok);
    }

    [Fact]
    public async Task Verification_ProbeFails_WithdrawsOnlyProbedProfilesUntilItPasses()
    {
        var marker = Path.Combine(Folder, "broken");
        var bubblewrap = MachineSandboxSupport.FindProgram("bwrap", null);
        var program = WriteScript($"""
            case "$*" in *{SandboxProbeProgram.ModeArgument}*)
              [ ! -e {marker} ] || exec {bubblewrap} "$1" "$2" -- printf 'root_write\tthe file was written\n'
            esac
            exec /usr/bin/env -i {bubblewrap} "$@"
            """);
        await File.WriteAllTextAsync(marker, "");

        await StartWorkerAsync(options => options with { BubblewrapPath = program, Environments = [TargetEnvironment.Prod] });

        Assert.SkipUnless(Worker!.Profiles.Contains("prod-standard"), "prod profiles need control groups");
        await Poller.UntilAsync(() => Orchestrator.Registration!.Labels.ContainsKey("cannot_run.prod-standard"));
        Orchestrator.Registration!.Labels["cannot_run.prod-standard"].ShouldContain("root_write");
        Orchestrator.Registration.Sandbox.ShouldNotContain("prod-standard");
        Orchestrator.Registration.Sandbox.ShouldContain("dev-flex");
        WorkerReport.Read(Options.DataFolder)!.Checks.ShouldContain(check => check.Name == "escape_probes" && check.Fix != null);
        File.Delete(marker);
        await Poller.UntilAsync(() => Orchestrator.Registration.Sandbox.SequenceEqual(Worker.Profiles));
        WorkerReport.Read(Options.DataFolder)!.Checks.ShouldNotContain(check => check.Name == "escape_probes");
    }

    [Fact]
    public async Task GetFix_EveryControlAndSupervisor_IsACompleteCommand()
    {
        var fixes = Enum.GetValues<WorkerSupervisor>().SelectMany(supervisor => SandboxProfile.FindByName("prod-critical")!.Required
            .Select(control => SandboxFixCatalog.GetFix(control, "cannot mount proc", supervisor))).Distinct().ToList();

        using var parser = System.Diagnostics.Process.Start("sh", ["-n", "-c", string.Join('\n', fixes)]);
        await parser.WaitForExitAsync(TestContext.Current.CancellationToken);

        parser.ExitCode.ShouldBe(0);
        // Neither an editor nor a placeholder.
        fixes.ForEach(fix => fix.Split("  # ")[0].ShouldNotMatch(@"edit\b| [A-Z]+( |$)"));
    }

    [Fact]
    public async Task Start_BubblewrapTooOld_LeavesReport()
    {
        TestPrerequisites.RequireSandbox();
        var program = WriteScript("echo bubblewrap 0.6.1");

        await Should.ThrowAsync<WorkerStartupException>(() => StartWorkerAsync(options => options with { BubblewrapPath = program }));

        ReadCheck(WorkerReport.BubblewrapCheck).Detail.ShouldContain("0.6.1");
    }

    [Theory]
    [InlineData(TargetEnvironment.Dev, DiagnosticStatus.Warning)]
    [InlineData(TargetEnvironment.Prod, DiagnosticStatus.Failed)]
    public void DescribeControls_NoCgroups_FailsOnlyForProd(TargetEnvironment environment, DiagnosticStatus expected)
    {
        var check = MachineDiagnostics.DescribeControls(CreateMachine(SandboxControlNames.Cgroup), [environment]).Single(c => c.IsProblem);

        (check.Name, check.Status).ShouldBe(("cgroups", expected));
        check.Detail.ShouldContain("prod-standard");
    }

    [Fact]
    public void DescribeControls_UserNamespacesDisabled_NamesTheSetting()
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(Folder, "user")).FullName, "max_user_namespaces"), "0\n");

        var checks = MachineDiagnostics.DescribeControls(CreateMachine(SandboxControlNames.Namespaces), [TargetEnvironment.Dev], Folder);

        checks.Single(c => c.Name == WorkerReport.SandboxCheck).Fix!.ShouldContain("user.max_user_namespaces=");
    }

    [Fact]
    public async Task LoadCommand_FirstProgram_PrintsTheProfiles()
    {
        var command = AppArmorProfileManager.LoadCommand.Split(" | ")[0].Split(" && ")[^1];

        using var process = System.Diagnostics.Process.Start(
            new System.Diagnostics.ProcessStartInfo("sh", ["-c", command]) { UseShellExecute = false, RedirectStandardOutput = true })!;

        (await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken)).ShouldStartWith("profile cavra_sandbox");
    }

    private static MachineSandboxSupport CreateMachine(string missingControl)
    {
        string[] controls =
        [
            SandboxControlNames.Namespaces, SandboxControlNames.UidMapping, SandboxControlNames.Seccomp, SandboxControlNames.Cgroup,
            SandboxControlNames.Mac,
        ];
        return new(controls.ToImmutableDictionary(name => name, name => (name != missingControl, "detail")));
    }

    private DiagnosticCheck ReadCheck(string name) => WorkerReport.Read(Options.DataFolder)!.Checks.Single(check => check.Name == name);

    private string WriteScript(string body)
    {
        // The steps' user must be able to run the script.
        var mode = (UnixFileMode)Convert.ToInt32("755", 8);
        var path = Path.Combine(Folder, "bwrap");
        File.WriteAllText(path, $"#!/bin/sh\n{body}\n");
        File.SetUnixFileMode(path, mode);
        File.SetUnixFileMode(Folder, mode);
        return path;
    }
}
