using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>The sandbox components that a worker creates at startup.</summary>
internal sealed record SandboxSetup(ISandboxLauncher Launcher, MachineControls Machine, ControlProofs Proofs, CgroupTree? Cgroups)
{
    private const string Missing =
        "bubblewrap (bwrap) is not installed but is required to run steps. Install it: apt-get install bubblewrap (Debian, Ubuntu) or dnf "
            + "install bubblewrap (Fedora).";

    /// <summary>Returns the label that identifies the sandboxes belonging to a data folder.</summary>
    internal static string LabelFor(string dataFolder) => OrphanSweep.LabelFor(dataFolder);

    internal static async Task<SandboxSetup> Open(AgentOptions options, TimeProvider time)
    {
        var bubblewrap = options.Bubblewrap ?? MachineControls.FindProgram("bwrap", Environment.GetEnvironmentVariable("PATH"));
        if (bubblewrap is null || !File.Exists(bubblewrap))
            throw new AgentStartException(Missing);
        if (await BubblewrapVersion.Problem(bubblewrap) is { } problem)
            throw new AgentStartException(problem);
        var trial = Path.Combine(options.DataFolder, "sandbox", "trial");
        Directory.CreateDirectory(trial);
        var mac = AppArmor.Prepare();
        var (cgroups, detail) = CgroupTree.Open($"{CgroupTree.LabelFor(Environment.ProcessId)}-{LabelFor(options.DataFolder)[^8..]}");
        var launcher = new SandboxLauncher(
            bubblewrap,
            options.DataFolder,
            cgroups,
            StepUser.For(options.StepUserId),
            options.PrivatePaths,
            mac.Ok ? AppArmor.SandboxProfile : null
        )
        {
            GatewayPorts = options.GatewayPorts,
        };
        var machine = await MachineControls.Probe(
            launcher,
            detail,
            cgroups is not null,
            mac,
            options.MacAssumed,
            trial,
            LabelFor(options.DataFolder)
        );
        return new SandboxSetup(
            launcher,
            machine,
            new ControlProofs(launcher, trial, LabelFor(options.DataFolder), mac.Ok, cgroups is not null, options.ProofMaxAge, time),
            cgroups
        );
    }
}
