using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>The result of probing every control of a profile in a sandbox created like those of its steps.</summary>
/// <param name="StartedAt">The timestamp at which the verification started.</param>
/// <param name="MachineFingerprint">Identifies the machine boot and launcher binary. The result is invalid if either changes.</param>
internal sealed record SandboxVerificationResult(ImmutableArray<SandboxProbeResult> Results, long StartedAt, string MachineFingerprint)
{
    /// <summary>
    /// The first probe that was not blocked or, if there is none, the first inconclusive one. Null if all probes were blocked.
    /// </summary>
    internal SandboxProbeResult? FirstFailure =>
        Results.Where(result => result.Failure is not null).OrderBy(result => result.IsInconclusive).FirstOrDefault();
}

/// <summary>
/// Verifies a profile's controls by attempting to escape from a sandbox, and caches the result. Verification is repeated when the result
/// expires, after a reboot, and when the launcher binary changes.
/// </summary>
/// <param name="macActive">Whether mandatory access control is really active, not just assumed.</param>
/// <param name="hasCgroups">Whether sandboxes are limited by cgroups.</param>
/// <param name="label">Labels the probe processes, so that the next worker can clean them up if this one is killed.</param>
/// <param name="maxAge">The maximum age of a result for a step to start under a verified profile (<c>CAVRA_SANDBOX__PROOF_MAX_AGE</c>).</param>
internal sealed class SandboxVerifier(
    ISandboxLauncher launcher,
    string workFolder,
    string label,
    bool macActive,
    bool hasCgroups,
    TimeSpan maxAge,
    TimeProvider time
)
{
    internal static readonly TimeSpan DefaultMaxAge = TimeSpan.FromMinutes(10);
    private const int MaxOutputBytes = 64 * 1024;

    /// <summary>The number of attempts made when verification times out, before the step is refused.</summary>
    private const int MaxAttempts = 3;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<string, SandboxVerificationResult> _results = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Task<SandboxVerificationResult>> _inFlight = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, SandboxProbeResult> _failures = new(StringComparer.Ordinal);

    /// <summary>Called when a profile is added to or removed from <see cref="Failures"/>.</summary>
    internal Action? OnFailuresChanged { get; init; }

    /// <summary>The first failed probe of each profile whose last conclusive verification failed.</summary>
    internal IReadOnlyDictionary<string, SandboxProbeResult> Failures => _failures;

    /// <summary>Whether mandatory access control is active and sandboxes have cgroups. Both can become true after a repair.</summary>
    internal (bool IsMacActive, bool HasCgroups) ActiveControls { get; set; } = (macActive, hasCgroups);

    /// <summary>Whether the container's limits replace cgroups in the profiles that accept them.</summary>
    internal bool HasContainerLimits { get; set; }

    /// <summary>Returns the cached result if it passed and is still valid; otherwise null.</summary>
    internal SandboxVerificationResult? GetValidCachedResult(SandboxProfile profile) =>
        _results.TryGetValue(profile.Name, out var proof)
        && proof.FirstFailure is null
        && time.GetElapsedTime(proof.StartedAt) < maxAge
        && proof.MachineFingerprint == GetMachineFingerprint()
            ? proof
            : null;

    /// <summary>Returns a valid cached result, or verifies the profile now.</summary>
    internal async Task<SandboxVerificationResult> VerifyProfileAsync(SandboxProfile profile) =>
        GetValidCachedResult(profile) ?? await RefreshVerificationAsync(profile);

    /// <summary>Verifies the profile for a step that is about to start, and retries if the probes time out.</summary>
    internal async Task<SandboxVerificationResult> VerifyProfileWithRetryAsync(SandboxProfile profile, CancellationToken cancellationToken)
    {
        var proof = await VerifyProfileAsync(profile);
        for (var attempt = 1; proof.FirstFailure is { IsInconclusive: true } && attempt < MaxAttempts
            && !cancellationToken.IsCancellationRequested; attempt++)
            proof = await VerifyProfileAsync(profile);
        return proof;
    }

    /// <summary>Verifies the profile now, ignoring the cache. Concurrent callers share one verification.</summary>
    internal async Task<SandboxVerificationResult> RefreshVerificationAsync(SandboxProfile profile)
    {
        var completion = new TaskCompletionSource<SandboxVerificationResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = _inFlight.GetOrAdd(profile.Name, completion.Task);
        if (running != completion.Task)
            return await running;
        var proof = CreateFailedResult("the sandbox test could not be run");
        try
        {
            _results[profile.Name] = proof = await RunProbesAsync(profile);
            RecordOutcome(profile, proof.FirstFailure);
            return proof;
        }
        finally
        {
            _inFlight.TryRemove(profile.Name, out _);
            completion.SetResult(proof);
        }
    }

    private void RecordOutcome(SandboxProfile profile, SandboxProbeResult? failure)
    {
        if (failure is { IsInconclusive: true }) return;
        var hadFailed = _failures.ContainsKey(profile.Name);
        if (failure is null) _failures.TryRemove(profile.Name, out _);
        else _failures[profile.Name] = failure;
        if (hadFailed != (failure is not null)) OnFailuresChanged?.Invoke();
    }

    private async Task<SandboxVerificationResult> RunProbesAsync(SandboxProfile profile)
    {
        var startedAt = time.GetTimestamp();
        var fingerprint = GetMachineFingerprint();
        try
        {
            using var listeners = new ProbeTargetListeners(profile.AllowsNetwork);
            var process = await launcher.StartSandboxAsync(BuildProbeRequest(profile, listeners), CancellationToken.None);
            var cgroupResults = ProbeCgroupLimits(profile, process);
            process.Release();
            using var timeoutCts = new CancellationTokenSource(ProbeTimeout, time);
            await using var registration = timeoutCts.Token.UnsafeRegister(static p => ((SandboxedProcess)p!).Kill(), process);
            var texts = await Task.WhenAll(ReadLimitedTextAsync(process.Output), ReadLimitedTextAsync(process.Error));
            var exit = await process.Completion;
            var results = SandboxProbeProgram.ParseResults(profile, texts[0]).Concat(cgroupResults).ToImmutableArray();
            if (exit.ExitCode is null && !timeoutCts.IsCancellationRequested && texts[1].Trim() is { Length: > 0 } startError)
                return CreateFailedResult($"the sandbox test could not start: {startError}");
            if (exit.ExitCode is null && !timeoutCts.IsCancellationRequested)
                return CreateInconclusiveResult("the sandbox test was killed", results);
            if (exit.ExitCode is not { } exitCode)
                return CreateInconclusiveResult($"the sandbox test did not finish within {ProbeTimeout.TotalSeconds:0} seconds", results);
            if (exitCode != 0)
                return CreateFailedResult($"the sandbox test exited with code {exitCode}: {texts[1].Trim()}");
            return new SandboxVerificationResult([.. results, .. listeners.DetectUnblockedConnections()], startedAt, fingerprint);
        }
        catch (SandboxException error) when (error.IsTimeout)
        {
            return CreateInconclusiveResult(error.Message, []);
        }
        catch (SandboxException error)
        {
            return new SandboxVerificationResult([new SandboxProbeResult("start", error.Control, error.Message)], startedAt, fingerprint);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or SocketException or System.ComponentModel.Win32Exception)
        {
            return CreateFailedResult($"the sandbox test could not be run: {error.Message}");
        }
    }

    private SandboxRequest BuildProbeRequest(SandboxProfile profile, ProbeTargetListeners listeners)
    {
        var context = new SandboxProbeContext(
            profile.Limits.Processes,
            listeners.BlockedPort,
            listeners.AbstractSocketName,
            listeners.AllowedPort,
            ProcessIsolationProbes.ReadPidNamespace(),
            ActiveControls.IsMacActive
        );
        var (argv, tools) = WorkerExecutable.BuildSandboxCommand([SandboxProbeProgram.ModeArgument, profile.Name, .. context.ToArguments()]);
        return new SandboxRequest
        {
            Profile = profile,
            Argv = argv,
            WorkFolder = workFolder,
            Label = label,
            Environment = WorkerExecutable.EnvironmentVariables,
            ReadOnlyMounts = tools,
            Network = listeners.AllowedPort == 0 ? [] : [new PinnedNetworkTarget("probe.invalid", IPAddress.Loopback, listeners.AllowedPort)],
        };
    }

    /// <summary>Checks the waiting sandbox's cgroup membership and limits from outside, as reported by the kernel.</summary>
    private IEnumerable<SandboxProbeResult> ProbeCgroupLimits(SandboxProfile profile, SandboxedProcess process)
    {
        if (!profile.Required.Contains(SandboxControlNames.Cgroup))
            return [];
        if (HasContainerLimits && profile.AcceptsContainerLimits && process.InitPid is { } pid)
            return [new SandboxProbeResult(SandboxProbeCatalog.CgroupProbeName, SandboxControlNames.Cgroup, ContainerLimits.Verify(pid))];
        var failure = !ActiveControls.HasCgroups || process.InitPid is null
            ? "the process is not in a control group"
            : process.VerifyCgroupLimits(profile.Limits);
        return [new SandboxProbeResult(SandboxProbeCatalog.CgroupProbeName, SandboxControlNames.Cgroup, failure)];
    }

    /// <summary>Creates an inconclusive result. Probes that finished before the timeout are kept, including failures.</summary>
    private static SandboxVerificationResult CreateInconclusiveResult(string reason, ImmutableArray<SandboxProbeResult> results) => new(
    [
        new SandboxProbeResult(
            "start", SandboxControlNames.Namespaces, $"not known yet: {reason}; the machine may be overloaded") { IsInconclusive = true },
        .. results.Where(result => !result.IsInconclusive),
    ], 0, "");

    private static SandboxVerificationResult CreateFailedResult(string reason) =>
        new([new SandboxProbeResult("start", SandboxControlNames.Namespaces, reason)], 0, "");

    /// <summary>Returns a string that identifies the current machine boot and the exact launcher binary.</summary>
    private string GetMachineFingerprint()
    {
        const string bootIdPath = "/proc/sys/kernel/random/boot_id";
        var program = new FileInfo(launcher.ProgramPath);
        var file = program.Exists ? string.Create(CultureInfo.InvariantCulture, $"{program.Length} {program.LastWriteTimeUtc.Ticks}") : "gone";
        return $"{(File.Exists(bootIdPath) ? File.ReadAllText(bootIdPath).Trim() : "")} {launcher.ProgramPath} {file} {ActiveControls}";
    }

    private static async Task<string> ReadLimitedTextAsync(Stream stream)
    {
        await using var source = stream;
        var buffer = new byte[MaxOutputBytes];
        var length = 0;
        while (length < buffer.Length && await source.ReadAsync(buffer.AsMemory(length)) is var read and > 0)
            length += read;
        return System.Text.Encoding.UTF8.GetString(buffer, 0, length);
    }

    /// <summary>The sockets that listen outside the sandbox while the probes try to reach them.</summary>
    private sealed class ProbeTargetListeners : IDisposable
    {
        private readonly TcpListener _blockedListener = new(IPAddress.Loopback, 0);
        private readonly TcpListener? _allowedListener;
        private readonly Socket _abstractSocket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

        internal ProbeTargetListeners(bool hasAllowedTarget)
        {
            _blockedListener.Start();
            _abstractSocket.Bind(new UnixDomainSocketEndPoint("\0" + AbstractSocketName));
            _abstractSocket.Listen(1);
            if (!hasAllowedTarget)
                return;
            _allowedListener = new TcpListener(IPAddress.Loopback, 0);
            _allowedListener.Start();
        }

        internal int BlockedPort => ((IPEndPoint)_blockedListener.LocalEndpoint).Port;

        internal int AllowedPort => _allowedListener is null ? 0 : ((IPEndPoint)_allowedListener.LocalEndpoint).Port;

        internal string AbstractSocketName { get; } = "cavra-probe-" + Guid.NewGuid().ToString("N");

        /// <summary>Reports any connection that reached a blocked listener, independently of what the probe itself reports.</summary>
        internal IEnumerable<SandboxProbeResult> DetectUnblockedConnections()
        {
            var control = _allowedListener is null ? SandboxControlNames.NoEgress : SandboxControlNames.EgressByList;
            if (_blockedListener.Pending() || _abstractSocket.Poll(0, SelectMode.SelectRead))
                yield return new SandboxProbeResult("connect_out", control, "a connection from inside the sandbox was not blocked");
        }

        public void Dispose()
        {
            _blockedListener.Dispose();
            _allowedListener?.Dispose();
            _abstractSocket.Dispose();
        }
    }
}
