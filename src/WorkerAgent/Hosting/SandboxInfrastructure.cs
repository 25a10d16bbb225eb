using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>The sandbox components that a worker creates at startup.</summary>
internal sealed class SandboxInfrastructure
{
    private const string BubblewrapMissingMessage =
        "bubblewrap (bwrap) is not installed but is required to run steps. Install it: apt-get install bubblewrap (Debian, Ubuntu) or dnf "
            + "install bubblewrap (Fedora).";

    private readonly WorkerAgentOptions _options;
    private readonly BubblewrapSandboxLauncher _launcher;
    private readonly string _probeFolder;
    private readonly string _label;
    private (bool Ok, string Detail) _mac;
    private string _cgroupDetail = "";

    private SandboxInfrastructure(WorkerAgentOptions options, string bubblewrap, TimeProvider time)
    {
        _options = options;
        _label = GetSandboxLabel(options.DataFolder);
        _probeFolder = Path.Combine(options.DataFolder, "sandbox", "trial");
        Directory.CreateDirectory(_probeFolder);
        _launcher = new BubblewrapSandboxLauncher(
            bubblewrap, options.DataFolder, cgroups: null, StepUser.CreateIfRoot(options.StepUserId), options.PrivatePaths)
        {
            GatewayPorts = options.GatewayPorts,
        };
        Proofs = new SandboxVerifier(_launcher, _probeFolder, _label, macActive: false, hasCgroups: false, options.ProofMaxAge, time);
    }

    internal ISandboxLauncher Launcher => _launcher;

    internal MachineSandboxSupport Machine { get; } = new(ImmutableDictionary<string, (bool Ok, string Detail)>.Empty);

    internal SandboxVerifier Proofs { get; }

    internal CgroupHierarchy? Cgroups { get; private set; }

    /// <summary>Returns the label that identifies the sandboxes belonging to a data folder.</summary>
    internal static string GetSandboxLabel(string dataFolder) => OrphanedSandboxKiller.GetSandboxLabel(dataFolder);

    /// <exception cref="WorkerStartupException">bubblewrap is missing or too old.</exception>
    internal static async Task<SandboxInfrastructure> CreateAsync(WorkerAgentOptions options, TimeProvider time)
    {
        var bubblewrap = options.BubblewrapPath ?? MachineSandboxSupport.FindProgram("bwrap", Environment.GetEnvironmentVariable("PATH"));
        if (bubblewrap is null || !File.Exists(bubblewrap))
            throw new WorkerStartupException(BubblewrapMissingMessage);
        if (await BubblewrapVersionChecker.CheckVersionAsync(bubblewrap) is { } problem)
            throw new WorkerStartupException(problem);
        var setup = new SandboxInfrastructure(options, bubblewrap, time);
        await setup.DetectMissingControlsAsync();
        return setup;
    }

    /// <summary>Checks the controls that are not known to work, and starts to use those that do. Must not be called concurrently.</summary>
    internal async Task DetectMissingControlsAsync()
    {
        var before = Proofs.ActiveControls;
        if (!_mac.Ok)
            _mac = AppArmorProfileManager.EnsureProfilesLoaded();
        if (Cgroups is null)
            (Cgroups, _cgroupDetail) = CgroupHierarchy.CreateIfSupported($"{CgroupHierarchy.GetFolderName(Environment.ProcessId)}-{_label[^8..]}");
        _launcher.UseControls(Cgroups, _mac.Ok ? AppArmorProfileManager.SandboxProfileName : null);
        Proofs.ActiveControls = (_mac.Ok, Cgroups is not null);
        var test = Machine.DetectedControls.GetValueOrDefault(SandboxControlNames.Namespaces);
        var detected = await MachineSandboxSupport.DetectControlsAsync(
            _launcher, _cgroupDetail, Cgroups is not null, _mac, _options.MacAssumed, _probeFolder, _label,
            test.Ok && before == Proofs.ActiveControls ? test : null);
        Machine.DetectedControls = detected.DetectedControls;
    }
}
