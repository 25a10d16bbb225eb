using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>The result of probing every control of a profile in a sandbox created like those of its steps.</summary>
/// <param name="Taken">The timestamp at which the verification started.</param>
/// <param name="Circumstances">Identifies the machine boot and launcher binary. The result is invalid if either changes.</param>
internal sealed record ControlProof(ImmutableArray<ProbeResult> Results, long Taken, string Circumstances)
{
    /// <summary>
    /// The first probe that was not blocked or, if there is none, the first inconclusive one. Null if all probes were blocked.
    /// </summary>
    internal ProbeResult? Broken => Results.Where(result => result.Broken is not null).OrderBy(result => result.IsOpen).FirstOrDefault();
}

/// <summary>
/// Verifies a profile's controls by attempting to escape from a sandbox, and caches the result. Verification is repeated when the result
/// expires, after a reboot, and when the launcher binary changes.
/// </summary>
/// <param name="macActive">Whether mandatory access control is really active, not just assumed.</param>
/// <param name="hasCgroups">Whether sandboxes are limited by cgroups.</param>
/// <param name="label">Labels the probe processes, so that the next worker can clean them up if this one is killed.</param>
/// <param name="maxAge">The maximum age of a result for a step to start under a verified profile (<c>CAVRA_SANDBOX__PROOF_MAX_AGE</c>).</param>
internal sealed class ControlProofs(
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
    private const int OutputLimit = 64 * 1024;

    /// <summary>The number of attempts made when verification times out, before the step is refused.</summary>
    private const int MostTries = 3;
    private static readonly TimeSpan RunLimit = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<string, ControlProof> _proofs = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Task<ControlProof>> _running = new(StringComparer.Ordinal);

    /// <summary>Returns the cached result if it passed and is still valid; otherwise null.</summary>
    internal ControlProof? Fresh(SandboxProfile profile) =>
        _proofs.TryGetValue(profile.Name, out var proof)
        && proof.Broken is null
        && time.GetElapsedTime(proof.Taken) < maxAge
        && proof.Circumstances == Circumstances()
            ? proof
            : null;

    /// <summary>Returns a valid cached result, or verifies the profile now.</summary>
    internal async Task<ControlProof> Prove(SandboxProfile profile) => Fresh(profile) ?? await Renew(profile);

    /// <summary>Verifies the profile for a step that is about to start, and retries if the probes time out.</summary>
    internal async Task<ControlProof> Prove(SandboxProfile profile, CancellationToken cancellationToken)
    {
        var proof = await Prove(profile);
        for (var tries = 1; proof.Broken is { IsOpen: true } && tries < MostTries && !cancellationToken.IsCancellationRequested; tries++)
            proof = await Prove(profile);
        return proof;
    }

    /// <summary>Verifies the profile now, ignoring the cache. Concurrent callers share one verification.</summary>
    internal async Task<ControlProof> Renew(SandboxProfile profile)
    {
        var mine = new TaskCompletionSource<ControlProof>(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = _running.GetOrAdd(profile.Name, mine.Task);
        if (running != mine.Task)
            return await running;
        var proof = Failed("the sandbox test could not be run");
        try
        {
            return _proofs[profile.Name] = proof = await Take(profile);
        }
        finally
        {
            _running.TryRemove(profile.Name, out _);
            mine.SetResult(proof);
        }
    }

    private async Task<ControlProof> Take(SandboxProfile profile)
    {
        var taken = time.GetTimestamp();
        var circumstances = Circumstances();
        try
        {
            using var outside = new Outside(profile.AllowsNetwork);
            var process = await launcher.Start(Request(profile, outside), CancellationToken.None);
            var group = Group(profile, process);
            process.Release();
            using var limit = new CancellationTokenSource(RunLimit, time);
            await using var onLimit = limit.Token.UnsafeRegister(static p => ((SandboxedProcess)p!).Kill(), process);
            var texts = await Task.WhenAll(Text(process.Output), Text(process.Error));
            var exit = await process.Completion;
            var results = SandboxProbe.Read(profile, texts[0]).Concat(group).ToImmutableArray();
            if (exit.ExitCode is not { } code)
                return Open($"the probe did not finish within {RunLimit.TotalSeconds:0} seconds", results);
            if (code != 0)
                return Failed($"the probe exited with {code}: {texts[1].Trim()}");
            return new ControlProof([.. results, .. outside.Reached()], taken, circumstances);
        }
        catch (SandboxException error) when (error.IsLate)
        {
            return Open(error.Message, []);
        }
        catch (SandboxException error)
        {
            return new ControlProof([new ProbeResult("start", error.Control, error.Message)], taken, circumstances);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or SocketException or System.ComponentModel.Win32Exception)
        {
            return Failed($"the sandbox test could not be run: {error.Message}");
        }
    }

    private SandboxRequest Request(SandboxProfile profile, Outside outside)
    {
        var surroundings = new ProbeSurroundings(
            profile.Limits.Processes,
            outside.OpenPort,
            outside.AbstractName,
            outside.ListedPort,
            Environment.ProcessId,
            macActive
        );
        var (argv, tools) = WorkerBinary.InSandbox([SandboxProbe.Verb, profile.Name, .. surroundings.ToArguments()]);
        return new SandboxRequest
        {
            Profile = profile,
            Argv = argv,
            WorkFolder = workFolder,
            Label = label,
            Environment = WorkerBinary.Environment,
            Tools = tools,
            Network = outside.ListedPort == 0 ? [] : [new PinnedTarget("probe.invalid", IPAddress.Loopback, outside.ListedPort)],
        };
    }

    /// <summary>Checks the waiting sandbox's cgroup membership and limits from outside, as reported by the kernel.</summary>
    private IEnumerable<ProbeResult> Group(SandboxProfile profile, SandboxedProcess process)
    {
        if (!profile.Required.Contains(SandboxControls.Cgroup))
            return [];
        var broken = !hasCgroups || process.HostPid is null ? "the process is not in a control group" : process.GroupProblem(profile.Limits);
        return [new ProbeResult(ProbeTable.CgroupProbe, SandboxControls.Cgroup, broken)];
    }

    /// <summary>Creates an inconclusive result. Probes that finished before the timeout are kept, including failures.</summary>
    private static ControlProof Open(string why, ImmutableArray<ProbeResult> results) => new(
    [
        new ProbeResult("start", SandboxControls.Namespaces, $"not known yet: {why}; the machine may be overloaded") { IsOpen = true },
        .. results.Where(result => !result.IsOpen),
    ], 0, "");

    private static ControlProof Failed(string why) => new([new ProbeResult("start", SandboxControls.Namespaces, why)], 0, "");

    /// <summary>Returns a string that identifies the current machine boot and the exact launcher binary.</summary>
    private string Circumstances()
    {
        const string boot = "/proc/sys/kernel/random/boot_id";
        var program = new FileInfo(launcher.Program);
        var file = program.Exists ? string.Create(CultureInfo.InvariantCulture, $"{program.Length} {program.LastWriteTimeUtc.Ticks}") : "gone";
        return $"{(File.Exists(boot) ? File.ReadAllText(boot).Trim() : "")} {launcher.Program} {file}";
    }

    private static async Task<string> Text(Stream stream)
    {
        await using var source = stream;
        var buffer = new byte[OutputLimit];
        var length = 0;
        while (length < buffer.Length && await source.ReadAsync(buffer.AsMemory(length)) is var read and > 0)
            length += read;
        return System.Text.Encoding.UTF8.GetString(buffer, 0, length);
    }

    /// <summary>The sockets that listen outside the sandbox while the probes try to reach them.</summary>
    private sealed class Outside : IDisposable
    {
        private readonly TcpListener _open = new(IPAddress.Loopback, 0);
        private readonly TcpListener? _listed;
        private readonly Socket _abstract = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

        internal Outside(bool listed)
        {
            _open.Start();
            _abstract.Bind(new UnixDomainSocketEndPoint("\0" + AbstractName));
            _abstract.Listen(1);
            if (!listed)
                return;
            _listed = new TcpListener(IPAddress.Loopback, 0);
            _listed.Start();
        }

        internal int OpenPort => ((IPEndPoint)_open.LocalEndpoint).Port;

        internal int ListedPort => _listed is null ? 0 : ((IPEndPoint)_listed.LocalEndpoint).Port;

        internal string AbstractName { get; } = "cavra-probe-" + Guid.NewGuid().ToString("N");

        /// <summary>Reports any connection that reached a blocked listener, independently of what the probe itself reports.</summary>
        internal IEnumerable<ProbeResult> Reached()
        {
            var control = _listed is null ? SandboxControls.NoEgress : SandboxControls.EgressByList;
            if (_open.Pending() || _abstract.Poll(0, SelectMode.SelectRead))
                yield return new ProbeResult("connect_out", control, "a connection from inside the sandbox was not blocked");
        }

        public void Dispose()
        {
            _open.Dispose();
            _listed?.Dispose();
            _abstract.Dispose();
        }
    }
}
