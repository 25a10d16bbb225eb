using System.Collections.Frozen;

namespace Cavra.Actors.Policy.Sandbox;

/// <summary>Which system calls a step may make.</summary>
public enum SeccompKind
{
    /// <summary>All but those that are named.</summary>
    DenyList,

    /// <summary>Only those that are named.</summary>
    AllowList,
}

/// <summary>What one step's process tree may use at most.</summary>
/// <param name="Processes">Processes and threads alive at once.</param>
/// <param name="MemoryBytes">Memory of the tree, files in memory included.</param>
/// <param name="CpuPercent">Processor time, in hundredths of one processor.</param>
/// <param name="OpenFiles">Descriptors per process.</param>
/// <param name="FileBytes">Largest file that it can write.</param>
/// <param name="TemporaryBytes">Size of /tmp, and again of /dev/shm.</param>
public sealed record SandboxLimits(int Processes, long MemoryBytes, int CpuPercent, int OpenFiles, long FileBytes, long TemporaryBytes);

/// <summary>
/// The sandbox of one environment profile as data: the preview, the worker and the documentation read this table. It is code and not configuration,
/// so that nothing a tenant or an operator can change makes a profile weaker.
/// </summary>
/// <param name="Name">Name of the profile.</param>
/// <param name="Required">Controls without which nothing runs: the machine must have each.</param>
/// <param name="Wanted">Controls used where the machine has them and reported where it has not.</param>
/// <param name="Seccomp">Kind of its system-call filter.</param>
/// <param name="Proven">Every control is probed inside a sandbox before a step runs, and the proof has an age limit.</param>
/// <param name="Limits">Its limits.</param>
public sealed record SandboxProfile(
    string Name, ImmutableArray<string> Required, ImmutableArray<string> Wanted, SeccompKind Seccomp, bool Proven, SandboxLimits Limits)
{
    private const long MiB = 1024 * 1024;
    private const long GiB = 1024 * MiB;

    private static readonly ImmutableArray<string> Base =
    [
        SandboxControls.Namespaces, SandboxControls.UidMapping, SandboxControls.Seccomp, SandboxControls.ReadOnlyRoot, SandboxControls.EphemeralFiles,
        SandboxControls.NoCapabilities, SandboxControls.Limits, SandboxControls.CleanEnvironment,
    ];

    private static readonly FrozenDictionary<string, SandboxProfile> Rows = new SandboxProfile[]
    {
        new(
            "prod-critical",
            [.. Base, SandboxControls.NoEgress, SandboxControls.Cgroup, SandboxControls.Mac],
            [],
            SeccompKind.AllowList,
            true,
            new(128, 1 * GiB, 200, 512, 2 * GiB, 128 * MiB)
        ),
        new(
            "prod-standard",
            [.. Base, SandboxControls.EgressByList, SandboxControls.Cgroup],
            [],
            SeccompKind.DenyList,
            true,
            new(256, 1 * GiB, 200, 1024, 4 * GiB, 256 * MiB)
        ),
        new(
            "staging-standard",
            [.. Base, SandboxControls.EgressByList],
            [SandboxControls.Cgroup],
            SeccompKind.DenyList,
            false,
            new(256, 2 * GiB, 200, 1024, 4 * GiB, 512 * MiB)
        ),
        new(
            "dev-flex",
            [.. Base, SandboxControls.EgressByList],
            [SandboxControls.Cgroup],
            SeccompKind.DenyList,
            false,
            new(512, 2 * GiB, 400, 4096, 8 * GiB, 512 * MiB)
        ),
    }.ToFrozenDictionary(profile => profile.Name, StringComparer.Ordinal);

    /// <summary>The names, strictest first.</summary>
    public static ImmutableArray<string> Names { get; } = ["prod-critical", "prod-standard", "staging-standard", "dev-flex"];

    /// <summary>All controls, demanded ones first.</summary>
    public ImmutableArray<string> Controls => [.. Required, .. Wanted];

    /// <summary>Whether a step may list network targets.</summary>
    public bool AllowsNetwork => Required.Contains(SandboxControls.EgressByList);

    /// <summary>The profile of that name, or null.</summary>
    public static SandboxProfile? Find(string name) => Rows.GetValueOrDefault(name);
}
