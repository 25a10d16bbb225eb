using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Channel;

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
    public async Task Start_BubblewrapTooOld_LeavesReport()
    {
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
