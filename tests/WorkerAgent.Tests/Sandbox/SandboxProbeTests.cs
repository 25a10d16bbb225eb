using System.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// Hazard E08: runs the probes that the preflight uses. Each probe must be blocked inside a sandbox and must succeed outside one; otherwise
/// it proves nothing.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class SandboxProbeTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    public static TheoryData<string> Profiles => [.. SandboxProfile.Names];

    [Theory, MemberData(nameof(Profiles))]
    public async Task E08_Probes_InsideSandbox_AreAllBlocked(string profile)
    {
        var sandboxProfile = SandboxProfile.FindByName(profile)!;
        var verification = await sandbox.Verifier.RefreshVerificationAsync(sandboxProfile);
        verification.Results.Where(result => result.Failure is not null).ShouldBeEmpty();
        verification.Results.Select(result => result.Name).ShouldBe(GetExpectedProbeNames(sandboxProfile));
    }

    [Fact]
    public void E08_ProbeCatalog_EveryRequiredControl_HasProbe()
    {
        foreach (var profile in SandboxProfile.Names.Select(name => SandboxProfile.FindByName(name)!))
            foreach (var control in profile.Required.Where(control => control != SandboxControlNames.Cgroup))
                SandboxProbeCatalog.GetProbesForProfile(profile).Select(probe => probe.Control).ShouldContain(control);
    }

    /// <summary>The probes must succeed without a sandbox. Otherwise, a passing verification would be meaningless (fail closed).</summary>
    [Fact]
    public async Task E08_Probes_WithoutSandbox_ReportFailures()
    {
        var machineName = Environment.MachineName;
        var probeContext = new SandboxProbeContext(100_000, 1, "none", 0, ProcessIsolationProbes.ReadPidNamespace(), RequiresMac: true);
        var startInfo = new ProcessStartInfo(WorkerExecutable.BuildArgv(WorkerExecutable.RuntimeFolder, WorkerExecutable.ProgramFolder)[0])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
            ArgumentList = { WorkerExecutable.BuildArgv(
                WorkerExecutable.RuntimeFolder, WorkerExecutable.ProgramFolder)[1], SandboxProbeProgram.ModeArgument, "prod-critical" },
        };
        foreach (var argument in (probeContext with { MaxProcesses = 4 }).ToArguments())
            startInfo.ArgumentList.Add(argument);
        using var process = Process.Start(startInfo)!;
        var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(SandboxFixture.WaitTimeout);
        Environment.MachineName.ShouldBe(machineName);
        var results = SandboxProbeProgram.ParseResults(SandboxProfile.FindByName("prod-critical")!, output).ToList();
        foreach (
            var name in new[]
            {
                "root_write",
                "host_files",
                "other_processes",
                "seccomp_active",
                "ptrace",
                "mount",
                "user_namespace",
                "kernel_doors",
                "connect_out",
                "core_dumps",
                "mac_label",
                "fork_bomb",
                "capabilities",
                "setuid",
            }
        )
            results.Single(result => result.Name == name).Failure.ShouldNotBeNull(name);
    }

    /// <summary>
    /// On a busy machine, the runtime may need a JIT thread after the probe has used up the process limit. This test forces that timing.
    /// </summary>
    [Fact]
    public async Task ForkBombProbe_RuntimeNeedsJitThread_StillCompletes()
    {
        var probeContext = new SandboxProbeContext(SandboxProfile.FindByName("dev-flex")!.Limits.Processes, 1, "none", 0, "pid:[1]", RequiresMac: false);
        var (argv, tools) = WorkerExecutable.BuildSandboxCommand([SandboxProbeProgram.ModeArgument, "dev-flex", .. probeContext.ToArguments()]);
        var environment = WorkerExecutable.EnvironmentVariables.Add("DOTNET_TC_BackgroundWorkerTimeoutMs", "0").Add("DOTNET_TC_CallCountingDelayMs", "1");

        var result = await sandbox.RunInSandboxAsync(sandbox.CreateRequest("dev-flex", [.. argv]) with { ReadOnlyMounts = tools, Environment = environment });

        result.ExitCode.ShouldBe(0, result.Error);
        result.Output.ShouldContain("fork_bomb\tstopped");
    }

    [Fact]
    public void ParseResults_MissingProbeOutput_ReportsFailure()
    {
        var profile = SandboxProfile.FindByName("prod-critical")!;
        SandboxProbeProgram.ParseResults(profile, "").ShouldAllBe(result => result.Failure != null);
        SandboxProbeProgram.ParseResults(profile, "root_write\tstopped\n").ShouldAllBe(result => result.Failure != null || result.Name == "root_write");
    }

    [Fact]
    public async Task VerifyProfile_CachedResultExpired_VerifiesAgain()
    {
        var time = new Channel.SteppedTimestampProvider();
        var verifier = new SandboxVerifier(
            sandbox.Launcher,
            sandbox.CreateWorkFolder(),
            "cavra-probe",
            false,
            sandbox.HasCgroups,
            TimeSpan.FromMinutes(10),
            time
        );
        var profile = SandboxProfile.FindByName("prod-standard")!;
        verifier.GetValidCachedResult(profile).ShouldBeNull();
        var first = await verifier.VerifyProfileAsync(profile);
        verifier.GetValidCachedResult(profile).ShouldBeSameAs(first);
        time.Advance(TimeSpan.FromMinutes(9));
        (await verifier.VerifyProfileAsync(profile)).ShouldBeSameAs(first);
        time.Advance(TimeSpan.FromMinutes(2));
        verifier.GetValidCachedResult(profile).ShouldBeNull();
        (await verifier.VerifyProfileAsync(profile)).ShouldNotBeSameAs(first);
    }

    /// <summary>Simulates an overloaded machine. A slow probe shows neither that the sandbox is broken nor that it works.</summary>
    [Fact]
    public async Task VerifyProfile_ProbeTimesOut_IsInconclusive()
    {
        var verifier = new SandboxVerifier(
            sandbox.Launcher, sandbox.CreateWorkFolder(), "cavra-probe", false, sandbox.HasCgroups, TimeSpan.FromMinutes(10), new InstantTimeoutTimeProvider());
        var profile = SandboxProfile.FindByName("prod-standard")!;

        var failure = (await verifier.VerifyProfileWithRetryAsync(profile, CancellationToken.None)).FirstFailure.ShouldNotBeNull();

        failure.IsInconclusive.ShouldBeTrue(failure.Failure);
        failure.Failure.ShouldNotBeNull().ShouldStartWith("not known yet: ");
        verifier.GetValidCachedResult(profile).ShouldBeNull();
    }

    [Fact]
    public async Task VerifyProfile_ProbeCannotStart_FailsWithTheLaunchersError()
    {
        var launcher = new MissingProbeLauncher(sandbox.Launcher);
        var verifier = new SandboxVerifier(
            launcher, sandbox.CreateWorkFolder(), "cavra-probe", false, sandbox.HasCgroups, TimeSpan.FromMinutes(10), TimeProvider.System);

        await verifier.VerifyProfileAsync(SandboxProfile.FindByName("dev-flex")!);

        verifier.Failures["dev-flex"].Failure.ShouldNotBeNull().ShouldMention("could not start ... /missing-probe");
    }

    [Fact]
    public void FirstFailure_ProbeEscapedBeforeTimeout_ReturnsThatProbe()
    {
        var profile = SandboxProfile.FindByName("prod-critical")!;
        var verification = new SandboxVerificationResult([.. SandboxProbeProgram.ParseResults(profile, "root_write\tstopped\nhost_files\tread /etc/shadow\n")], 0, "");

        verification.FirstFailure.ShouldNotBeNull().ShouldBe(new SandboxProbeResult("host_files", SandboxControlNames.ReadOnlyRoot, "read /etc/shadow"));
    }

    [Fact]
    public async Task VerifyProfile_CgroupsUnavailable_FailsCgroupControl()
    {
        var launcher = new BubblewrapSandboxLauncher(
            MachineSandboxSupport.FindProgram("bwrap", null)!,
            sandbox.CreateWorkFolder(),
            null,
            StepUser.CreateIfRoot(StepUser.DefaultId)
        );
        var verifier = new SandboxVerifier(
            launcher,
            sandbox.CreateWorkFolder(),
            "cavra-probe",
            false,
            hasCgroups: false,
            TimeSpan.FromMinutes(10),
            TimeProvider.System
        );
        var profile = SandboxProfile.FindByName("prod-standard")!;
        var failure = (await verifier.VerifyProfileAsync(profile)).FirstFailure.ShouldNotBeNull();
        (failure.Name, failure.Control).ShouldBe((SandboxProbeCatalog.CgroupProbeName, SandboxControlNames.Cgroup));
        new MachineSandboxSupport(
            sandbox.MachineSupport.DetectedControls.SetItem(SandboxControlNames.Cgroup, (false, "none"))).SupportedProfiles.ShouldBe([
            "staging-standard",
            "dev-flex",
        ]);
    }

    /// <summary>Runs the probes in a non-root worker. Everything must pass except the controls that require the worker's own cgroups.</summary>
    [Fact]
    public async Task E08_CheckSandbox_NonRootWorker_VerifiesNonProdProfiles()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root: it starts a worker as another user");
        var folder = Directory.CreateTempSubdirectory("cavra-unprivileged-").FullName;
        const int user = 60985;
        try
        {
            LibC.ChangeOwner(folder, user, user).ShouldBe(0);
            var startInfo = new ProcessStartInfo(TestPrograms.Require("setpriv")) { RedirectStandardOutput = true, UseShellExecute = false };
            string[] arguments =
            [
                "--reuid",
                $"{user}",
                "--regid",
                $"{user}",
                "--clear-groups",
                "--no-new-privs",
                .. WorkerExecutable.BuildArgv(WorkerExecutable.RuntimeFolder, WorkerExecutable.ProgramFolder),
                SandboxCheckCommand.ModeArgument,
                folder,
            ];
            foreach (var argument in arguments)
                startInfo.ArgumentList.Add(argument);
            startInfo.Environment["HOME"] = folder;
            startInfo.Environment["CAVRA_SANDBOX__MAC"] = "available";
            using var process = Process.Start(startInfo)!;
            var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1));
            output.ShouldContain($"steps run as user {user}");
            foreach (var name in new[] { "staging-standard", "dev-flex" })
                output.ShouldContain($"{name}: verified", customMessage: output);
            // The cgroups here belong to root, so the prod profiles must fail, and only because of the cgroup control.
            foreach (var line in output.Split('\n').Where(line => line.Contains(": missing ") || line.Contains(": broken ")))
                line.ShouldContain(" cgroup: ");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>A clock whose timers fire immediately, so that every timeout expires without delay.</summary>
    private sealed class InstantTimeoutTimeProvider : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? TimeSpan.Zero : dueTime, period);
    }

    private static IEnumerable<string> GetExpectedProbeNames(SandboxProfile profile)
    {
        var names = SandboxProbeCatalog.GetProbesForProfile(profile).Select(probe => probe.Name);
        return profile.Required.Contains(SandboxControlNames.Cgroup) ? names.Append(SandboxProbeCatalog.CgroupProbeName) : names;
    }

    private sealed class MissingProbeLauncher(ISandboxLauncher real) : ISandboxLauncher
    {
        public string Description => real.Description;

        public string ProgramPath => real.ProgramPath;

        public StepUser? User => real.User;

        public Task<SandboxedProcess> StartSandboxAsync(SandboxRequest request, CancellationToken cancellationToken) =>
            real.StartSandboxAsync(request with { Argv = ["/missing-probe"] }, cancellationToken);
    }
}
