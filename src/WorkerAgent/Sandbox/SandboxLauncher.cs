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
internal sealed class SandboxLauncher : ISandboxLauncher
{
    private const int SetChildSubreaper = 36;

    private static readonly FrozenDictionary<SeccompKind, byte[]> Filters =
        Enum.GetValues<SeccompKind>().ToFrozenDictionary(kind => kind, kind => SeccompFilter.IsSupported ? SeccompFilter.Build(kind) : []);

    private readonly string _bubblewrap;
    private readonly string _configuration;
    private readonly CgroupTree? _cgroups;
    private readonly StepUser? _user;
    private readonly ConcurrentDictionary<int, OwnerMaps> _owners = new();
    private readonly HostViewUsers? _hostViewUsers;
    private readonly MachineMasks _masks;
    private readonly string? _appArmorProfile;
    private readonly string _ownLabel;
    private readonly Lock _lock = new();
    private Task<string>? _shownConfiguration;
    private int _scopes;

    /// <summary>Creates the launcher and builds the sandboxes' <c>/etc</c>.</summary>
    /// <param name="bubblewrap">The path of bwrap.</param>
    /// <param name="dataFolder">The worker's data folder.</param>
    /// <param name="cgroups">The hierarchy in which to create cgroups, or null if cgroups are unavailable.</param>
    /// <param name="user">The user that steps run as if this process is root; otherwise null.</param>
    /// <param name="privatePaths">The paths hidden from all steps, including those that can see the machine.</param>
    /// <param name="appArmorProfile">
    /// The AppArmor profile that bwrap starts under for every step, because some kernels deny namespaces to programs without one.
    /// </param>
    internal SandboxLauncher(
        string bubblewrap,
        string dataFolder,
        CgroupTree? cgroups,
        StepUser? user,
        IReadOnlyList<string>? privatePaths = null,
        string? appArmorProfile = null
    )
    {
        (_bubblewrap, _cgroups, _user, _appArmorProfile) = (bubblewrap, cgroups, user, appArmorProfile);
        _ownLabel = OrphanSweep.LabelFor(dataFolder);
        _configuration = ConfigurationCopy.Make(dataFolder);
        _hostViewUsers = user is null ? null : new HostViewUsers(user);
        _masks = new MachineMasks([Path.GetFullPath(dataFolder), .. privatePaths ?? []], isRoot: user is not null);
        // Become a subreaper. The sandbox's first process briefly outlives bwrap and would otherwise go to the machine's init, which in
        // many containers never reaps it.
        _ = LibC.Prctl(SetChildSubreaper, 1, 0, 0, 0);
    }

    /// <inheritdoc/>
    public string Description => "bubblewrap";

    /// <inheritdoc/>
    public StepUser? User => _user;

    /// <inheritdoc/>
    public string Program => _bubblewrap;

    /// <summary>
    /// The ports that no sandbox may reach, directly or through a jump host. This launcher starts all steps, connectors and SSH logins, so
    /// the rule covers them all.
    /// </summary>
    internal ImmutableArray<int> GatewayPorts { get; init; } = [];

    /// <inheritdoc/>
    public async Task<SandboxedProcess> Start(SandboxRequest request, CancellationToken cancellationToken)
    {
        if (request.Problem() is { } problem)
            throw new SandboxException("start", problem);
        if (request.Network.FirstOrDefault(target => GatewayPorts.Contains(target.Port)) is { } gateway)
            throw new SandboxException(SandboxControls.EgressByList, EgressRules.DescribeGatewayTarget(gateway.Host, gateway.Port));
        // A step that can see the machine's processes needs an exclusive user.
        var user = _user;
        if (request.View == MachineView.Host && _hostViewUsers is not null)
            (user, request) = (_hostViewUsers.Rent(), request with { SeesProcesses = true });
        try
        {
            var process = await Start(request, user, cancellationToken);
            if (request.SeesProcesses)
                _ = process.Completion.ContinueWith(
                    ended =>
                    {
                        // Do not reuse the user while a process survives, because the next step could read that process's environment.
                        if (ended is { IsCompletedSuccessfully: true, Result.TreeEmpty: true }) _hostViewUsers!.Return(user!);
                    },
                    CancellationToken.None,
                    TaskContinuationOptions.ExecuteSynchronously,
                    TaskScheduler.Default
                );
            return process;
        }
        catch when (request.SeesProcesses)
        {
            _hostViewUsers!.Return(user!);
            throw;
        }
    }

    private async Task<SandboxedProcess> Start(SandboxRequest request, StepUser? user, CancellationToken cancellationToken)
    {
        CgroupScope? scope = null;
        SandboxFiles? files = null;
        SandboxPipes? pipes = null;
        try
        {
            scope = MakeScope(request);
            files = await SandboxFiles.Lay(request, user, OwnersFor(user));
            pipes = new SandboxPipes(request.HasInput);
            var monitor = ProcessWatch.TryOpen(await Spawn(request, user, pipes, files))
                ?? throw new InvalidOperationException("cannot open a descriptor for the child process");
            pipes.CloseChildEnds();
            return await SandboxGate.Hold(new SandboxGate.Held(request, monitor, pipes, scope, files, user), cancellationToken);
        }
        catch (Exception error)
        {
            pipes?.Dispose();
            if (scope is not null)
                await scope.Clear();
            throw error as SandboxException ?? new SandboxException("start", error.Message);
        }
        finally
        {
            if (files is not null)
                await files.Remove();
        }
    }

    private CgroupScope? MakeScope(SandboxRequest request)
    {
        try
        {
            return _cgroups is null ? null : CgroupScope.Create(_cgroups, $"step-{Interlocked.Increment(ref _scopes)}", request.Profile.Limits);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new SandboxException(SandboxControls.Cgroup, error.Message);
        }
    }

    private OwnerMaps OwnersFor(StepUser? user) =>
        _owners.GetOrAdd(
            user?.Id ?? StepUser.DefaultId, static (id, launcher) => new OwnerMaps(launcher._bubblewrap, new StepUser(id), launcher._ownLabel), this);

    private async Task<int> Spawn(SandboxRequest request, StepUser? user, SandboxPipes pipes, SandboxFiles files)
    {
        using var options = OwnedFd.Memory(
            "cavra-options",
            [BubblewrapArguments.Options(request, await ShownConfiguration(), files, _masks), .. BubblewrapArguments.SecretOptions(request)]
        );
        using var filter = OwnedFd.Memory("cavra-seccomp", Filters[request.Profile.Seccomp]);
        var descriptors = new List<SafeFileHandle>
        {
            pipes.Input,
            pipes.OutputWrite,
            pipes.ErrorWrite,
            options,
            filter,
            pipes.StatusWrite,
            pipes.Gate,
        };
        try
        {
            if (!request.Network.IsEmpty)
                descriptors.Add(OwnedFd.Memory("cavra-hosts", [Encoding.UTF8.GetBytes(TargetResolver.Hosts(request.Network))]));
            foreach (var credential in request.Credentials)
                descriptors.Add(OwnedFd.Memory("cavra-credential", credential.Content));
            foreach (var file in request.Files)
                descriptors.Add(OwnedFd.Memory("cavra-connector", [Encoding.UTF8.GetBytes(file.Text)]));
            if (!request.Services.IsDefault && HostView.ServiceProgram is not null)
                descriptors.Add(OwnedFd.Memory("cavra-services", [Encoding.UTF8.GetBytes(ServiceBroker.Script)]));
            return await Spawner.Shared.Start(_bubblewrap, BubblewrapArguments.Argv(request), [], descriptors, user, _appArmorProfile);
        }
        finally
        {
            foreach (var given in descriptors.Skip(BubblewrapArguments.FirstFileDescriptor))
                given.Dispose();
        }
    }

    private Task<string> ShownConfiguration()
    {
        lock (_lock)
            return _shownConfiguration is { IsFaulted: false } known ? known : _shownConfiguration = ShowConfiguration();
    }

    /// <summary>
    /// Returns the path that bwrap mounts as <c>/etc</c>: the folder itself or, for a root worker, a permanent mount in the staging area.
    /// </summary>
    private async Task<string> ShowConfiguration() =>
        _user is null
            ? _configuration
            : await Spawner.Shared.Run(() =>
            {
                var stage = MountStage.Shared();
                using var opened = FileFacts.Open(_configuration, noLinks: false);
                return stage.Place(opened, isFolder: true, owner: null);
            });
}
