using System.Threading.Channels;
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
    private readonly Channel<bool> _checkRequests =
        System.Threading.Channels.Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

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
        Proofs = new SandboxVerifier(_launcher, _probeFolder, _label, macActive: false, hasCgroups: false, options.ProofMaxAge, time)
        {
            OnFailuresChanged = RequestCheck,
        };
        Launcher = new MonitoredSandboxLauncher(_launcher, RequestCheck);
    }

    /// <summary>The launcher for steps. Test sandboxes bypass it, so that a failed check does not request another.</summary>
    internal ISandboxLauncher Launcher { get; }

    /// <summary>Has an item if a sandbox did not start, or a verification had a new outcome, since the last item was read.</summary>
    internal ChannelReader<bool> CheckRequests => _checkRequests.Reader;

    internal MachineSandboxSupport Machine { get; } = new(ImmutableDictionary<string, (bool Ok, string Detail)>.Empty);

    internal SandboxVerifier Proofs { get; }

    internal CgroupHierarchy? Cgroups { get; private set; }

    /// <summary>The limits that replace <see cref="Cgroups"/>, or null.</summary>
    internal ContainerLimits? Container { get; private set; }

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
        await setup.DetectControlsAsync(shouldRetest: true);
        return setup;
    }

    /// <summary>Checks the controls that are not known to work, and starts to use those that do. Must not be called concurrently.</summary>
    /// <param name="shouldRetest">Whether to start a test sandbox even if the last one worked.</param>
    internal async Task DetectControlsAsync(bool shouldRetest)
    {
        var before = Proofs.ActiveControls;
        var test = Machine.DetectedControls.GetValueOrDefault(SandboxControlNames.Namespaces);
        // A sandbox also fails if its AppArmor profile or parent control group has been removed, so both are set up again. A control that
        // was in use is never given up, because steps that passed their checks rely on it.
        if (!_mac.Ok || !test.Ok)
        {
            var mac = AppArmorProfileManager.EnsureProfilesLoaded();
            if (!_mac.Ok) _mac = mac;
        }

        if (Cgroups is null || !test.Ok)
        {
            var cgroups = CgroupHierarchy.CreateIfSupported($"{CgroupHierarchy.GetFolderName(Environment.ProcessId)}-{_label[^8..]}");
            if (Cgroups is null) (Cgroups, _cgroupDetail) = cgroups;
        }

        var usesContainer = Cgroups is null && _options.UsesContainerLimits;
        Container = usesContainer ? Container ?? ContainerLimits.Read() : null;
        _launcher.UseControls(Cgroups, _mac.Ok ? AppArmorProfileManager.SandboxProfileName : null, Container);
        Proofs.HasContainerLimits = Container is not null;
        Proofs.ActiveControls = (_mac.Ok, Cgroups is not null);
        (bool Ok, string Detail)? passedTest = test.Ok && before == Proofs.ActiveControls ? test : null;
        var detected = await MachineSandboxSupport.DetectControlsAsync(
            _launcher, _cgroupDetail, Cgroups is not null, _mac, _options.MacAssumed, _probeFolder, _label,
            earlierTest: shouldRetest ? null : passedTest, resultOnTimeout: passedTest);
        Machine.DetectedControls = usesContainer ? AddContainerLimits(detected.DetectedControls) : detected.DetectedControls;
    }

    /// <summary>Returns why each profile cannot run, sorted by name. The others can run.</summary>
    internal ImmutableSortedDictionary<string, string> FindProfileProblems()
    {
        var problems = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var name in SandboxProfile.Names)
        {
            if (Machine.FindMissingControl(SandboxProfile.FindByName(name)!) is { } missing)
                problems[name] = MachineDiagnostics.GetCause(Machine.DetectedControls[missing.Name].Detail);
            else if (Proofs.Failures.TryGetValue(name, out var probe))
                problems[name] = MachineDiagnostics.GetCause(probe);
        }

        return problems.ToImmutable();
    }

    private ImmutableDictionary<string, (bool Ok, string Detail)> AddContainerLimits(
        ImmutableDictionary<string, (bool Ok, string Detail)> controls) =>
        Container is null
            ? controls.SetItem(SandboxControlNames.Cgroup, (false, SandboxFixCatalog.MissingMemoryLimit))
            : controls.SetItem(SandboxControlNames.Cgroup, (false, "a container has no control group for each step"))
                .Add(SandboxControlNames.ContainerLimits, (true, $"the container's limits apply: {Container.Description}"));

    private void RequestCheck() => _checkRequests.Writer.TryWrite(true);
}
