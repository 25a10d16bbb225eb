using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>The sandbox components that a worker creates at startup.</summary>
internal sealed record SandboxInfrastructure(
    ISandboxLauncher Launcher, MachineSandboxSupport Machine, SandboxVerifier Proofs, CgroupHierarchy? Cgroups)
{
    private const string BubblewrapMissingMessage =
        "bubblewrap (bwrap) is not installed but is required to run steps. Install it: apt-get install bubblewrap (Debian, Ubuntu) or dnf "
            + "install bubblewrap (Fedora).";

    /// <summary>Returns the label that identifies the sandboxes belonging to a data folder.</summary>
    internal static string GetSandboxLabel(string dataFolder) => OrphanedSandboxKiller.GetSandboxLabel(dataFolder);

    internal static async Task<SandboxInfrastructure> CreateAsync(WorkerAgentOptions options, TimeProvider time)
    {
        var bubblewrap = options.BubblewrapPath ?? MachineSandboxSupport.FindProgram("bwrap", Environment.GetEnvironmentVariable("PATH"));
        if (bubblewrap is null || !File.Exists(bubblewrap))
            throw new WorkerStartupException(BubblewrapMissingMessage);
        if (await BubblewrapVersionChecker.CheckVersionAsync(bubblewrap) is { } problem)
            throw new WorkerStartupException(problem);
        var probeFolder = Path.Combine(options.DataFolder, "sandbox", "trial");
        Directory.CreateDirectory(probeFolder);
        var mac = AppArmorProfileManager.EnsureProfilesLoaded();
        var (cgroups, detail) = CgroupHierarchy.CreateIfSupported(
            $"{CgroupHierarchy.GetFolderName(Environment.ProcessId)}-{GetSandboxLabel(options.DataFolder)[^8..]}");
        var launcher = new BubblewrapSandboxLauncher(
            bubblewrap,
            options.DataFolder,
            cgroups,
            StepUser.CreateIfRoot(options.StepUserId),
            options.PrivatePaths,
            mac.Ok ? AppArmorProfileManager.SandboxProfileName : null
        )
        {
            GatewayPorts = options.GatewayPorts,
        };
        var machine = await MachineSandboxSupport.DetectControlsAsync(
            launcher,
            detail,
            cgroups is not null,
            mac,
            options.MacAssumed,
            probeFolder,
            GetSandboxLabel(options.DataFolder)
        );
        return new SandboxInfrastructure(
            launcher,
            machine,
            new SandboxVerifier(launcher, probeFolder, GetSandboxLabel(options.DataFolder), mac.Ok, cgroups is not null, options.ProofMaxAge, time),
            cgroups
        );
    }
}
