using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>That every control of a profile held, at one moment, in a sandbox made like those of its steps.</summary>
/// <param name="Taken">Timestamp of its start.</param>
/// <param name="Circumstances">What it was taken under; under others it proves nothing.</param>
internal sealed record ControlProof(ImmutableArray<ProbeResult> Results, long Taken, string Circumstances)
{
    /// <summary>
    /// The first thing that went through, or else the first of which that is not known; null when everything was stopped.
    /// </summary>
    internal ProbeResult? Broken => Results.Where(result => result.Broken is not null).OrderBy(result => result.IsOpen).FirstOrDefault();
}

/// <summary>
/// Proves the controls of a profile by trying to get out of a sandbox, and remembers the proof for a while. It is taken anew when it is older than
/// the limit, after a boot, and when the program that makes sandboxes has changed.
/// </summary>
/// <param name="macActive">Mandatory access control is active and not only assumed.</param>
/// <param name="hasCgroups">Sandboxes are held by control groups.</param>
/// <param name="label">Marks its processes on the host, so that the next worker finds what this one left when it was killed.</param>
/// <param name="maxAge">No step of a proven profile starts on an older proof (<c>CAVRA_SANDBOX__PROOF_MAX_AGE</c>).</param>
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

    /// <summary>How often a probe is tried that is too slow, before a step is refused.</summary>
    private const int MostTries = 3;
    private static readonly TimeSpan RunLimit = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<string, ControlProof> _proofs = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Task<ControlProof>> _running = new(StringComparer.Ordinal);

    /// <summary>A proof that still counts, or null.</summary>
    internal ControlProof? Fresh(SandboxProfile profile) =>
        _proofs.TryGetValue(profile.Name, out var proof)
        && proof.Broken is null
        && time.GetElapsedTime(proof.Taken) < maxAge
        && proof.Circumstances == Circumstances()
            ? proof
            : null;

    /// <summary>A proof that still counts, taken now if there is none.</summary>
    internal async Task<ControlProof> Prove(SandboxProfile profile) => Fresh(profile) ?? await Renew(profile);

    /// <summary>The same for a step that must start: a probe that was too slow is tried again.</summary>
    internal async Task<ControlProof> Prove(SandboxProfile profile, CancellationToken cancellationToken)
    {
        var proof = await Prove(profile);
        for (var tries = 1; proof.Broken is { IsOpen: true } && tries < MostTries && !cancellationToken.IsCancellationRequested; tries++)
            proof = await Prove(profile);
        return proof;
    }

    /// <summary>Takes a proof. Those who ask at once share one.</summary>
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

    /// <summary>What the kernel itself says of the group that the waiting sandbox is in.</summary>
    private IEnumerable<ProbeResult> Group(SandboxProfile profile, SandboxedProcess process)
    {
        if (!profile.Required.Contains(SandboxControls.Cgroup))
            return [];
        var broken = !hasCgroups || process.HostPid is null ? "the process is not in a control group" : process.GroupProblem(profile.Limits);
        return [new ProbeResult(ProbeTable.CgroupProbe, SandboxControls.Cgroup, broken)];
    }

    /// <summary>Probes that got through before the end still count.</summary>
    private static ControlProof Open(string why, ImmutableArray<ProbeResult> results) => new(
    [
        new ProbeResult("start", SandboxControls.Namespaces, $"not known yet: {why}; the machine may be overloaded") { IsOpen = true },
        .. results.Where(result => !result.IsOpen),
    ], 0, "");

    private static ControlProof Failed(string why) => new([new ProbeResult("start", SandboxControls.Namespaces, why)], 0, "");

    /// <summary>This boot of the machine, and this very file of the program that makes the sandboxes.</summary>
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

    /// <summary>What listens outside while the probe tries to get there.</summary>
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

        /// <summary>Connections that came where none may: the probe's own word is not needed for that.</summary>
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
