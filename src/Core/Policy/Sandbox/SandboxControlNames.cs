namespace Cavra.Actors.Policy.Sandbox;

/// <summary>
/// The names of the sandbox controls, as used in previews (<c>controls</c>), pre-flight checks (<c>sandbox.NAME</c>) and refusals.
/// </summary>
public static class SandboxControlNames
{
    /// <summary>Separate user, PID, IPC, UTS, mount, cgroup and network namespaces.</summary>
    public const string Namespaces = "namespaces";

    /// <summary>No step process maps to root outside the sandbox. A worker that runs as root starts its steps as another user.</summary>
    public const string UidMapping = "uid_mapping";

    /// <summary>The system-call filter.</summary>
    public const string Seccomp = "seccomp";

    /// <summary>Mandatory access control by the kernel (AppArmor).</summary>
    public const string Mac = "mac";

    /// <summary>The machine's system directories are mounted read-only, and none of its other files are visible.</summary>
    public const string ReadOnlyRoot = "read_only_root";

    /// <summary><c>/tmp</c>, <c>/var/tmp</c> and <c>/dev/shm</c> are in memory, limited in size, and discarded when the step ends.</summary>
    public const string EphemeralFiles = "ephemeral_fs";

    /// <summary>The network namespace is empty, and the step may not list network destinations.</summary>
    public const string NoEgress = "no_egress";

    /// <summary>The network namespace can reach only the host and port pairs that the step lists.</summary>
    public const string EgressByList = "egress_by_list";

    /// <summary>All capabilities are dropped and new privileges are disabled. Setuid bits have no effect and cannot be set.</summary>
    public const string NoCapabilities = "no_capabilities";

    /// <summary>Per-process limits on file descriptors, file size and process count. Core dumps are disabled.</summary>
    public const string Limits = "limits";

    /// <summary>Cgroups limit the process count, memory and CPU time of the whole step, and kill all its processes together.</summary>
    public const string Cgroup = "cgroup";

    /// <summary>The memory limit of the worker's container, which replaces <see cref="Cgroup"/> where a profile accepts it.</summary>
    public const string ContainerLimits = "container_limits";

    /// <summary>
    /// The environment contains only <c>PATH</c>, <c>HOME</c>, <c>LANG</c>, <c>TERM</c> and the step's credential variables. No file
    /// descriptors are inherited from the worker.
    /// </summary>
    public const string CleanEnvironment = "clean_environment";
}
