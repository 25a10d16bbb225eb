namespace Cavra.Actors.Policy.Sandbox;

/// <summary>
/// The controls that a sandbox is made of, by the names of the preview (<c>controls</c>), of pre-flight checks (<c>sandbox.NAME</c>) and of refusals.
/// </summary>
public static class SandboxControls
{
    /// <summary>User, PID, IPC, UTS, mount, control-group and network namespaces of its own.</summary>
    public const string Namespaces = "namespaces";

    /// <summary>No process of a step has an id that is root's outside: a worker that runs as root starts its steps as another user.</summary>
    public const string UidMapping = "uid_mapping";

    /// <summary>The system-call filter.</summary>
    public const string Seccomp = "seccomp";

    /// <summary>Mandatory access control by the kernel (AppArmor).</summary>
    public const string Mac = "mac";

    /// <summary>The host's system folders read-only, nothing else of the host there at all.</summary>
    public const string ReadOnlyRoot = "read_only_root";

    /// <summary>/tmp, /var/tmp and /dev/shm in memory, bounded, gone with the step.</summary>
    public const string EphemeralFiles = "ephemeral_fs";

    /// <summary>A network namespace with nothing in it; the step may list no targets.</summary>
    public const string NoEgress = "no_egress";

    /// <summary>A network namespace with nothing in it but the targets that the step lists, each host and port by itself.</summary>
    public const string EgressByList = "egress_by_list";

    /// <summary>No capability, no new privileges: setuid bits do nothing, and none can be made.</summary>
    public const string NoCapabilities = "no_capabilities";

    /// <summary>Per-process limits: descriptors, file size, processes, no core dumps.</summary>
    public const string Limits = "limits";

    /// <summary>Processes, memory and processor time of the whole step held by control groups, which also kill it as a whole.</summary>
    public const string Cgroup = "cgroup";

    /// <summary>Only PATH, HOME, LANG, TERM and what the step's credentials name; no descriptor of the worker.</summary>
    public const string CleanEnvironment = "clean_environment";
}
