using System.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>
/// Hazard E08 by the probes that the pre-flight itself uses: each must be stopped inside, and each must go through outside, or it would prove
/// nothing.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class SandboxProbeTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    public static TheoryData<string> Profiles => [.. SandboxProfile.Names];

    [Theory, MemberData(nameof(Profiles))]
    public async Task E08_EveryProbe_IsStopped(string profile)
    {
        var found = SandboxProfile.Find(profile)!;
        var proof = await sandbox.Proofs.Renew(found);
        proof.Results.Where(result => result.Broken is not null).ShouldBeEmpty();
        proof.Results.Select(result => result.Name).ShouldBe(Expected(found));
    }

    [Fact]
    public void E08_EveryDemandedControl_HasAProbe()
    {
        foreach (var profile in SandboxProfile.Names.Select(name => SandboxProfile.Find(name)!))
            foreach (var control in profile.Required.Where(control => control != SandboxControls.Cgroup))
                ProbeTable.Of(profile).Select(probe => probe.Control).ShouldContain(control);
    }

    /// <summary>Without a sandbox the probes must find the way out: this is what makes a green proof mean something (fail closed).</summary>
    [Fact]
    public async Task E08_WithoutASandbox_ProbesGoThrough()
    {
        var before = Environment.MachineName;
        var surroundings = new ProbeSurroundings(100_000, 1, "none", 0, Environment.ProcessId, Mac: true);
        var start = new ProcessStartInfo(WorkerBinary.Argv(WorkerBinary.Runtime, WorkerBinary.Folder)[0])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
            ArgumentList = { WorkerBinary.Argv(WorkerBinary.Runtime, WorkerBinary.Folder)[1], SandboxProbe.Verb, "prod-critical" },
        };
        foreach (var argument in (surroundings with { Processes = 4 }).ToArguments())
            start.ArgumentList.Add(argument);
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(SandboxFixture.Generous);
        Environment.MachineName.ShouldBe(before);
        var results = SandboxProbe.Read(SandboxProfile.Find("prod-critical")!, output).ToList();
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
            results.Single(result => result.Name == name).Broken.ShouldNotBeNull(name);
    }

    /// <summary>On a busy machine the runtime may want a thread for its compiler when the probe has taken the last one. Here it does.</summary>
    [Fact]
    public async Task ProbeThatFillsTheProcessTable_ComesToItsEnd_WheneverTheRuntimeCompiles()
    {
        var surroundings = new ProbeSurroundings(SandboxProfile.Find("dev-flex")!.Limits.Processes, 1, "none", 0, Environment.ProcessId, Mac: false);
        var (argv, tools) = WorkerBinary.InSandbox([SandboxProbe.Verb, "dev-flex", .. surroundings.ToArguments()]);
        var environment = WorkerBinary.Environment.Add("DOTNET_TC_BackgroundWorkerTimeoutMs", "0").Add("DOTNET_TC_CallCountingDelayMs", "1");

        var ran = await sandbox.Run(sandbox.Request("dev-flex", [.. argv]) with { Tools = tools, Environment = environment });

        ran.ExitCode.ShouldBe(0, ran.Error);
        ran.Output.ShouldContain("fork_bomb\tstopped");
    }

    [Fact]
    public void Proof_OfARunThatSaidNothing_IsBroken()
    {
        var profile = SandboxProfile.Find("prod-critical")!;
        SandboxProbe.Read(profile, "").ShouldAllBe(result => result.Broken != null);
        SandboxProbe.Read(profile, "root_write\tstopped\n").ShouldAllBe(result => result.Broken != null || result.Name == "root_write");
    }

    [Fact]
    public async Task Proof_OlderThanItsLimit_IsTakenAgain()
    {
        var time = new Channel.SteppedClock();
        var proofs = new ControlProofs(
            sandbox.Launcher,
            sandbox.NewWorkFolder(),
            "cavra-probe",
            false,
            sandbox.HasCgroups,
            TimeSpan.FromMinutes(10),
            time
        );
        var profile = SandboxProfile.Find("prod-standard")!;
        proofs.Fresh(profile).ShouldBeNull();
        var first = await proofs.Prove(profile);
        proofs.Fresh(profile).ShouldBeSameAs(first);
        time.Step(TimeSpan.FromMinutes(9));
        (await proofs.Prove(profile)).ShouldBeSameAs(first);
        time.Step(TimeSpan.FromMinutes(2));
        proofs.Fresh(profile).ShouldBeNull();
        (await proofs.Prove(profile)).ShouldNotBeSameAs(first);
    }

    /// <summary>As on an overloaded machine. A slow probe is no broken sandbox, and no proof of a whole one.</summary>
    [Fact]
    public async Task Proof_ThatDoesNotEndInTime_IsNotKnownYet_AndNoStepStarts()
    {
        var proofs = new ControlProofs(
            sandbox.Launcher, sandbox.NewWorkFolder(), "cavra-probe", false, sandbox.HasCgroups, TimeSpan.FromMinutes(10), new HurriedClock());
        var profile = SandboxProfile.Find("prod-standard")!;

        var broken = (await proofs.Prove(profile, CancellationToken.None)).Broken.ShouldNotBeNull();

        broken.IsOpen.ShouldBeTrue(broken.Broken);
        broken.Broken.ShouldNotBeNull().ShouldStartWith("not known yet: ");
        proofs.Fresh(profile).ShouldBeNull();
    }

    [Fact]
    public void Probe_ThatWentThroughBeforeTheTimeWasOver_IsBroken()
    {
        var profile = SandboxProfile.Find("prod-critical")!;
        var proof = new ControlProof([.. SandboxProbe.Read(profile, "root_write\tstopped\nhost_files\tread /etc/shadow\n")], 0, "");

        proof.Broken.ShouldNotBeNull().ShouldBe(new ProbeResult("host_files", SandboxControls.ReadOnlyRoot, "read /etc/shadow"));
    }

    [Fact]
    public async Task Proof_OfACgroupThatIsNotThere_RefusesItsControlByName()
    {
        var launcher = new SandboxLauncher(
            MachineControls.FindProgram("bwrap", null)!,
            sandbox.NewWorkFolder(),
            null,
            StepUser.For(StepUser.DefaultId)
        );
        var proofs = new ControlProofs(
            launcher,
            sandbox.NewWorkFolder(),
            "cavra-probe",
            false,
            hasCgroups: false,
            TimeSpan.FromMinutes(10),
            TimeProvider.System
        );
        var profile = SandboxProfile.Find("prod-standard")!;
        var broken = (await proofs.Prove(profile)).Broken.ShouldNotBeNull();
        (broken.Name, broken.Control).ShouldBe((ProbeTable.CgroupProbe, SandboxControls.Cgroup));
        new MachineControls(sandbox.Machine.Found.SetItem(SandboxControls.Cgroup, (false, "none"))).Provided.ShouldBe([
            "staging-standard",
            "dev-flex",
        ]);
    }

    /// <summary>The same probes for a worker that is not root: everything but what needs control groups of its own.</summary>
    [Fact]
    public async Task E08_WorkerThatIsNotRoot_ProvesItsProfiles()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root: it starts a worker as another user");
        var folder = Directory.CreateTempSubdirectory("cavra-unprivileged-").FullName;
        const int user = 60985;
        try
        {
            LibC.ChangeOwner(folder, user, user).ShouldBe(0);
            var start = new ProcessStartInfo("/usr/bin/setpriv") { RedirectStandardOutput = true, UseShellExecute = false };
            string[] arguments =
            [
                "--reuid",
                $"{user}",
                "--regid",
                $"{user}",
                "--clear-groups",
                "--no-new-privs",
                .. WorkerBinary.Argv(WorkerBinary.Runtime, WorkerBinary.Folder),
                SandboxReport.Verb,
                folder,
            ];
            foreach (var argument in arguments)
                start.ArgumentList.Add(argument);
            start.Environment["HOME"] = folder;
            start.Environment["CAVRA_SANDBOX__MAC"] = "available";
            using var process = Process.Start(start)!;
            var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1));
            output.ShouldContain($"steps run as user {user}");
            foreach (var name in new[] { "staging-standard", "dev-flex" })
                output.ShouldContain($"{name}: proven", customMessage: output);
            // Its groups are root's here, so prod is refused, by the control's name and by no other.
            foreach (var line in output.Split('\n').Where(line => line.Contains(": missing ") || line.Contains(": broken ")))
                line.ShouldContain(" cgroup: ");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Every time limit is over at once.</summary>
    private sealed class HurriedClock : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? TimeSpan.Zero : dueTime, period);
    }

    private static IEnumerable<string> Expected(SandboxProfile profile)
    {
        var names = ProbeTable.Of(profile).Select(probe => probe.Name);
        return profile.Required.Contains(SandboxControls.Cgroup) ? names.Append(ProbeTable.CgroupProbe) : names;
    }
}
