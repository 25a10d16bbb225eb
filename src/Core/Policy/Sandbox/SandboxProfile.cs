using System.Collections.Frozen;

namespace Cavra.Actors.Policy.Sandbox;

/// <summary>The type of filter that restricts a step's system calls.</summary>
public enum SeccompKind
{
    /// <summary>Allows all system calls except the listed ones.</summary>
    DenyList,

    /// <summary>Allows only the listed system calls.</summary>
    AllowList,
}

/// <summary>The resource limits for one step's process tree.</summary>
/// <param name="Processes">The maximum number of concurrent processes and threads.</param>
/// <param name="MemoryBytes">The maximum memory, including in-memory files.</param>
/// <param name="CpuPercent">The maximum CPU usage, as a percentage of one processor.</param>
/// <param name="OpenFiles">The maximum number of file descriptors per process.</param>
/// <param name="FileBytes">The maximum size of a file that the step can write.</param>
/// <param name="TemporaryBytes">The size of <c>/tmp</c> and, separately, of <c>/dev/shm</c>.</param>
public sealed record SandboxLimits(int Processes, long MemoryBytes, int CpuPercent, int OpenFiles, long FileBytes, long TemporaryBytes);

/// <summary>
/// Defines the sandbox of one environment profile. Previews, workers and the documentation all read these definitions. They are hard-coded
/// so that no tenant or operator setting can weaken them.
/// </summary>
/// <param name="Required">The controls that the machine must support for any step to run.</param>
/// <param name="Optional">The controls that are used if available and reported if not.</param>
/// <param name="Seccomp">The type of system call filter.</param>
/// <param name="RequiresProbe">Whether every control must have been probed recently, inside a sandbox, before a step runs.</param>
public sealed record SandboxProfile(
    string Name, ImmutableArray<string> Required, ImmutableArray<string> Optional, SeccompKind Seccomp, bool RequiresProbe, SandboxLimits Limits)
{
    private const long MiB = 1024 * 1024;
    private const long GiB = 1024 * MiB;

    private static readonly ImmutableArray<string> BaseControls =
    [
        SandboxControlNames.Namespaces, SandboxControlNames.UidMapping, SandboxControlNames.Seccomp, SandboxControlNames.ReadOnlyRoot,
        SandboxControlNames.EphemeralFiles,
        SandboxControlNames.NoCapabilities, SandboxControlNames.Limits, SandboxControlNames.CleanEnvironment,
    ];

    private static readonly FrozenDictionary<string, SandboxProfile> ProfilesByName = new SandboxProfile[]
    {
        new(
            "prod-critical",
            [.. BaseControls, SandboxControlNames.NoEgress, SandboxControlNames.Cgroup, SandboxControlNames.Mac],
            [],
            SeccompKind.AllowList,
            true,
            new(128, 1 * GiB, 200, 512, 2 * GiB, 128 * MiB)
        ),
        new(
            "prod-standard",
            [.. BaseControls, SandboxControlNames.EgressByList, SandboxControlNames.Cgroup],
            [],
            SeccompKind.DenyList,
            true,
            new(256, 1 * GiB, 200, 1024, 4 * GiB, 256 * MiB)
        )
        { AcceptsContainerLimits = true },
        new(
            "staging-standard",
            [.. BaseControls, SandboxControlNames.EgressByList],
            [SandboxControlNames.Cgroup],
            SeccompKind.DenyList,
            false,
            new(256, 2 * GiB, 200, 1024, 4 * GiB, 512 * MiB)
        ),
        new(
            "dev-flex",
            [.. BaseControls, SandboxControlNames.EgressByList],
            [SandboxControlNames.Cgroup],
            SeccompKind.DenyList,
            false,
            new(512, 2 * GiB, 400, 4096, 8 * GiB, 512 * MiB)
        ),
    }.ToFrozenDictionary(profile => profile.Name, StringComparer.Ordinal);

    /// <summary>The profile names, strictest first.</summary>
    public static ImmutableArray<string> Names { get; } = ["prod-critical", "prod-standard", "staging-standard", "dev-flex"];

    /// <summary>Whether a worker that is set up for it may use its container's limits instead of a control group per step.</summary>
    public bool AcceptsContainerLimits { get; init; }

    /// <summary>All controls, with the required ones first.</summary>
    public ImmutableArray<string> Controls => [.. Required, .. Optional];

    /// <summary>Whether a step may list network targets.</summary>
    public bool AllowsNetwork => Required.Contains(SandboxControlNames.EgressByList);

    /// <summary>Returns the profile with this name, or null if there is none.</summary>
    public static SandboxProfile? FindByName(string name) => ProfilesByName.GetValueOrDefault(name);
}
