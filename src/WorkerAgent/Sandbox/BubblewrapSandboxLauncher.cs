using System.Collections.Concurrent;
using System.Collections.Frozen;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Units;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Starts process trees in bubblewrap sandboxes. Each waits at a start barrier until the caller releases it.</summary>
internal sealed class BubblewrapSandboxLauncher : ISandboxLauncher
{
    private const int SetChildSubreaper = 36;

    private static readonly FrozenDictionary<SeccompKind, byte[]> Filters =
        Enum.GetValues<SeccompKind>()
            .ToFrozenDictionary(kind => kind, kind => SeccompFilterBuilder.IsSupported ? SeccompFilterBuilder.Build(kind) : []);

    private readonly string _bubblewrap;
    private readonly string _etcFolder;
    private readonly StepUser? _user;
    private readonly ConcurrentDictionary<int, IdMapNamespaceCache> _idMapsByUser = new();
    private readonly ExclusiveStepUserPool? _exclusiveUsers;
    private readonly PrivatePathMasker _pathMasker;
    private readonly string _sandboxLabel;
    private readonly Lock _lock = new();
    private CgroupHierarchy? _cgroups;
    private ContainerLimits? _container;
    private string? _appArmorProfile;
    private Task<string>? _etcMountSource;
    private int _cgroupCounter;

    /// <summary>Creates the launcher and builds the sandboxes' <c>/etc</c>.</summary>
    /// <param name="bubblewrap">The path of bwrap.</param>
    /// <param name="dataFolder">The worker's data folder.</param>
    /// <param name="cgroups">The hierarchy in which to create cgroups, or null if cgroups are unavailable.</param>
    /// <param name="user">The user that steps run as if this process is root; otherwise null.</param>
    /// <param name="privatePaths">The paths hidden from all steps, including those that can see the machine.</param>
    /// <param name="appArmorProfile">
    /// The AppArmor profile that bwrap starts under for every step, because some kernels deny namespaces to programs without one.
    /// </param>
    internal BubblewrapSandboxLauncher(
        string bubblewrap,
        string dataFolder,
        CgroupHierarchy? cgroups,
        StepUser? user,
        IReadOnlyList<string>? privatePaths = null,
        string? appArmorProfile = null
    )
    {
        (_bubblewrap, _cgroups, _user, _appArmorProfile) = (bubblewrap, cgroups, user, appArmorProfile);
        _sandboxLabel = OrphanedSandboxKiller.GetSandboxLabel(dataFolder);
        _etcFolder = SandboxEtcBuilder.BuildEtcFolder(dataFolder);
        _exclusiveUsers = user is null ? null : new ExclusiveStepUserPool(user);
        _pathMasker = new PrivatePathMasker([Path.GetFullPath(dataFolder), .. privatePaths ?? []], isRoot: user is not null);
        // Become a subreaper. The sandbox's first process briefly outlives bwrap and would otherwise go to the machine's init, which in
        // many containers never reaps it.
        _ = LibC.Prctl(SetChildSubreaper, 1, 0, 0, 0);
    }

    /// <inheritdoc/>
    public string Description => "bubblewrap";

    /// <inheritdoc/>
    public StepUser? User => _user;

    /// <inheritdoc/>
    public string ProgramPath => _bubblewrap;

    /// <summary>Applies controls that have become available since startup to the sandboxes that start from now on.</summary>
    internal void UseControls(CgroupHierarchy? cgroups, string? appArmorProfile, ContainerLimits? container = null) =>
        (_cgroups, _appArmorProfile, _container) = (cgroups, appArmorProfile, container);

    /// <summary>
    /// The ports that no sandbox may reach, directly or through a jump host. This launcher starts all steps, connectors and SSH logins, so
    /// the rule covers them all.
    /// </summary>
    internal ImmutableArray<int> GatewayPorts { get; init; } = [];

    /// <inheritdoc/>
    public async Task<SandboxedProcess> StartSandboxAsync(SandboxRequest request, CancellationToken cancellationToken)
    {
        if (request.Validate() is { } problem)
            throw new SandboxException("start", problem);
        if (request.Network.FirstOrDefault(target => GatewayPorts.Contains(target.Port)) is { } gateway)
            throw new SandboxException(SandboxControlNames.EgressByList, EgressAddressPolicy.FormatGatewayPortError(gateway.Host, gateway.Port));
        // bwrap cannot limit the size of an overlay's writable layer. Only the cgroup's memory limit does.
        if (request.Overlay is not null && _cgroups is null)
            throw new SandboxException(SandboxControlNames.Cgroup, "an overlay mount requires a control group");
        // A step that can see the machine's processes needs an exclusive user.
        var user = _user;
        if (request.View == MachineView.Host && _exclusiveUsers is not null)
            (user, request) = (_exclusiveUsers.Rent(), request with { CanSeeAllProcesses = true });
        try
        {
            var process = await StartAsUserAsync(request, user, cancellationToken);
            if (request.CanSeeAllProcesses)
                _ = process.Completion.ContinueWith(
                    completion =>
                    {
                        // Do not reuse the user while a process survives, because the next step could read that process's environment.
                        if (completion is { IsCompletedSuccessfully: true, Result.AllProcessesExited: true }) _exclusiveUsers!.Return(user!);
                    },
                    CancellationToken.None,
                    TaskContinuationOptions.ExecuteSynchronously,
                    TaskScheduler.Default
                );
            return process;
        }
        catch when (request.CanSeeAllProcesses)
        {
            _exclusiveUsers!.Return(user!);
            throw;
        }
    }

    private async Task<SandboxedProcess> StartAsUserAsync(SandboxRequest request, StepUser? user, CancellationToken cancellationToken)
    {
        StepCgroupScope? scope = null;
        SandboxMountSet? files = null;
        SandboxPipes? pipes = null;
        try
        {
            scope = CreateCgroupScope(request);
            files = await SandboxMountSet.PrepareMountsAsync(request, user, GetIdMapCache(user));
            pipes = new SandboxPipes(request.HasInput);
            var monitor = ProcessFdHandle.OpenIfExists(await SpawnBubblewrapAsync(request, user, pipes, files));
            pipes.CloseChildEnds();
            if (monitor is null)
                throw new SandboxException(SandboxControlNames.Namespaces, await pipes.ReadEarlyErrorAsync());
            var pending = new SandboxStartBarrier.PendingSandbox(request, monitor, pipes, scope, files, user, _container);
            return await SandboxStartBarrier.PrepareAndHoldAsync(pending, cancellationToken);
        }
        catch (Exception error)
        {
            pipes?.Dispose();
            if (scope is not null)
                await scope.TryKillAndRemoveAsync();
            throw error as SandboxException ?? new SandboxException("start", error.Message);
        }
        finally
        {
            if (files is not null)
                await files.RemoveStagedMountsAsync();
        }
    }

    private StepCgroupScope? CreateCgroupScope(SandboxRequest request)
    {
        try
        {
            return _cgroups is null
                ? null
                : StepCgroupScope.Create(_cgroups, $"step-{Interlocked.Increment(ref _cgroupCounter)}", request.Profile.Limits);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new SandboxException(SandboxControlNames.Cgroup, error.Message);
        }
    }

    private IdMapNamespaceCache GetIdMapCache(StepUser? user) =>
        _idMapsByUser.GetOrAdd(
            user?.Id ?? StepUser.DefaultId,
            static (id, launcher) => new IdMapNamespaceCache(launcher._bubblewrap, new StepUser(id), launcher._sandboxLabel), this);

    private async Task<int> SpawnBubblewrapAsync(SandboxRequest request, StepUser? user, SandboxPipes pipes, SandboxMountSet files)
    {
        using var options = FileDescriptorHelper.CreateMemoryFile(
            "cavra-options",
            [BubblewrapArgumentBuilder.BuildOptions(request, await GetEtcMountSourceAsync(), files, _pathMasker),
                .. BubblewrapArgumentBuilder.BuildSecretOptions(request)]
        );
        using var filter = FileDescriptorHelper.CreateMemoryFile("cavra-seccomp", Filters[request.Profile.Seccomp]);
        var descriptors = new List<SafeFileHandle>
        {
            pipes.InputRead,
            pipes.OutputWrite,
            pipes.ErrorWrite,
            options,
            filter,
            pipes.StatusWrite,
            pipes.Barrier,
        };
        try
        {
            if (request.NeedsHostsFile)
                descriptors.Add(FileDescriptorHelper.CreateMemoryFile(
                    "cavra-hosts", [Encoding.UTF8.GetBytes(NetworkTargetResolver.BuildHostsFile(request.Network))]));
            foreach (var credential in request.Credentials)
                descriptors.Add(FileDescriptorHelper.CreateMemoryFile("cavra-credential", credential.Content));
            foreach (var file in request.Files)
                descriptors.Add(FileDescriptorHelper.CreateMemoryFile("cavra-connector", [Encoding.UTF8.GetBytes(file.Text)]));
            if (request.PipedContent is { } input)
                descriptors.Add(FileDescriptorHelper.CreateMemoryFile("cavra-input", input));
            if (!request.Services.IsDefault && SandboxSystemMounts.SystemctlPath is not null)
                descriptors.Add(FileDescriptorHelper.CreateMemoryFile("cavra-services", [Encoding.UTF8.GetBytes(SystemctlBroker.ClientScript)]));
            return await ProcessSpawnerThread.Shared.SpawnProcessAsync(
                _bubblewrap, BubblewrapArgumentBuilder.BuildArgv(request), [], descriptors, user, _appArmorProfile);
        }
        finally
        {
            foreach (var descriptor in descriptors.Skip(BubblewrapArgumentBuilder.FirstFileDescriptor))
                descriptor.Dispose();
        }
    }

    private Task<string> GetEtcMountSourceAsync()
    {
        lock (_lock)
            return _etcMountSource is { IsFaulted: false } cached ? cached : _etcMountSource = StageEtcFolderAsync();
    }

    /// <summary>
    /// Returns the path that bwrap mounts as <c>/etc</c>: the folder itself or, for a root worker, a permanent mount in the staging area.
    /// </summary>
    private async Task<string> StageEtcFolderAsync() =>
        _user is null
            ? _etcFolder
            : await ProcessSpawnerThread.Shared.RunOnThreadAsync(() =>
            {
                var stage = MountStagingArea.GetOrCreateShared();
                using var opened = LinuxFileStatus.OpenPathHandle(_etcFolder, noLinks: false);
                return stage.StageMount(opened, isFolder: true, ownerNamespace: null, isPermanent: true);
            });
}
