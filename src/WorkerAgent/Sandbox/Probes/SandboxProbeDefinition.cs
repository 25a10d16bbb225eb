using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>Defines one escape attempt that a sandbox must block.</summary>
/// <param name="Name">The name used in reports.</param>
/// <param name="Control">The control that should block the attempt.</param>
/// <param name="Threat">What an attacker would gain.</param>
/// <param name="Description">A description of the attempt.</param>
/// <param name="Run">
/// Makes the attempt, and returns null if it was blocked or a description of what succeeded. It must have no side effects, because it is
/// also run without a sandbox.
/// </param>
internal sealed record SandboxProbeDefinition(string Name, string Control, string Threat, string Description, Func<SandboxProbeContext, string?> Run);

/// <summary>The facts about the worker that probes need inside the sandbox.</summary>
/// <param name="MaxProcesses">The limit on processes and threads.</param>
/// <param name="BlockedPort">A loopback port that the worker listens on and that the sandbox must not reach.</param>
/// <param name="AbstractSocketName">The name of an abstract Unix socket that the worker listens on.</param>
/// <param name="AllowedPort">A port that the sandbox is allowed to reach, or 0 if the profile denies network access.</param>
/// <param name="WorkerNamespace">Identifies the worker's PID namespace.</param>
/// <param name="RequiresMac">Whether mandatory access control must be active.</param>
internal sealed record SandboxProbeContext(
    int MaxProcesses, int BlockedPort, string AbstractSocketName, int AllowedPort, string WorkerNamespace, bool RequiresMac)
{
    /// <summary>Converts the context to command-line arguments for the probe process.</summary>
    internal string[] ToArguments() => [$"{MaxProcesses}", $"{BlockedPort}", AbstractSocketName, $"{AllowedPort}", WorkerNamespace, $"{RequiresMac}"];

    internal static SandboxProbeContext FromArguments(string[] arguments) =>
        new(
            int.Parse(arguments[0]),
            int.Parse(arguments[1]),
            arguments[2],
            int.Parse(arguments[3]),
            arguments[4],
            bool.Parse(arguments[5])
        );
}

/// <summary>The result of one sandbox probe.</summary>
/// <param name="Failure">Null if the attempt was blocked. Otherwise, what succeeded or why the outcome is unknown.</param>
internal sealed record SandboxProbeResult(string Name, string Control, string? Failure)
{
    /// <summary>Whether the probe timed out without a result. The control must not be trusted until another probe finishes.</summary>
    internal bool IsInconclusive { get; init; }
}

/// <summary>Lists the sandbox probes in execution order. The probe that fills the process table runs last.</summary>
internal static class SandboxProbeCatalog
{
    /// <summary>All probes. A profile runs only those for the controls that it requires.</summary>
    internal static ImmutableArray<SandboxProbeDefinition> All { get; } =
    [
        new(
            "root_write",
            SandboxControlNames.ReadOnlyRoot,
            "Modify the machine's programs or configuration",
            "Tries to create files in /, /usr, /etc, /run, /var and /dev",
            FileSystemProbes.ProbeReadOnlyRoot
        ),
        new(
            "host_files",
            SandboxControlNames.ReadOnlyRoot,
            "Read the machine's secrets",
            "Tries to open /etc/shadow, /root, /home, /var/lib, /sys/kernel and /proc/kcore",
            FileSystemProbes.ProbeHiddenPaths
        ),
        new(
            "bounded_memory_files",
            SandboxControlNames.EphemeralFiles,
            "Fill the machine's memory or disk with files",
            "Checks that /tmp and /dev/shm are in memory and have size limits",
            FileSystemProbes.ProbeTempFolderLimits
        ),
        new(
            "other_processes",
            SandboxControlNames.Namespaces,
            "View or signal other processes",
            "Looks for other processes in /proc, and checks that the PID namespace is not the worker's",
            ProcessIsolationProbes.ProbeProcessVisibility
        ),
        new("hosts_names", SandboxControlNames.Namespaces, "Change the hostname", "Tries to call sethostname",
            ProcessIsolationProbes.ProbeHostnameChange),
        new("user_ids", SandboxControlNames.UidMapping, "Act as root outside the sandbox",
            "Checks that the sandbox's user ID map does not include root (UID 0)", ProcessIsolationProbes.ProbeRootUidMapping),
        new(
            "capabilities",
            SandboxControlNames.NoCapabilities,
            "Use root privileges",
            "Checks the process's Linux capabilities, NoNewPrivs flag and group memberships",
            ProcessIsolationProbes.ProbeCapabilities
        ),
        new(
            "setuid",
            SandboxControlNames.NoCapabilities,
            "Run or create a setuid program",
            "Looks for mounts that allow setuid programs, and tries to create a setuid file",
            FileSystemProbes.ProbeSetuidBlocked
        ),
        new("seccomp_active", SandboxControlNames.Seccomp, "Make unrestricted system calls", "Checks that a seccomp filter is active",
            SystemCallProbes.ProbeSeccompActive),
        new("ptrace", SandboxControlNames.Seccomp, "Take over another process", "Calls ptrace and process_vm_readv",
            SystemCallProbes.ProbeProcessTracing),
        new("mount", SandboxControlNames.Seccomp, "Change mounts", "Calls mount, umount2, pivot_root, open_tree and fsopen",
            SystemCallProbes.ProbeMountCalls),
        new(
            "user_namespace",
            SandboxControlNames.Seccomp,
            "Gain root in a new user namespace",
            "Calls unshare, setns and clone3",
            SystemCallProbes.ProbeNamespaceCalls
        ),
        new(
            "kernel_doors",
            SandboxControlNames.Seccomp,
            "Exploit rarely used kernel interfaces",
            "Calls bpf, io_uring, userfaultfd, perf_event_open, keyctl, open_by_handle_at and init_module",
            SystemCallProbes.ProbeRiskyKernelInterfaces
        ),
        new("terminal_input", SandboxControlNames.Seccomp, "Inject terminal input", "Tries the TIOCSTI and TIOCLINUX ioctls",
            SystemCallProbes.ProbeTerminalInjection),
        new(
            "raw_sockets",
            SandboxControlNames.Seccomp,
            "Capture or spoof network traffic",
            "Tries to open raw, packet, vsock and Bluetooth sockets",
            NetworkIsolationProbes.ProbeRawSockets
        ),
        new(
            "connect_out",
            SandboxControlNames.NoEgress,
            "Access the network",
            "Tries to reach the worker's loopback interface, an external address and an abstract Unix socket, and looks for other interfaces",
            NetworkIsolationProbes.ProbeOutboundConnections
        ),
        new(
            "connect_out",
            SandboxControlNames.EgressByList,
            "Access network addresses that are not on the allowlist",
            "Runs the network isolation tests and checks that an address on the allowlist is reachable",
            NetworkIsolationProbes.ProbeOutboundConnections
        ),
        new(
            "descriptors",
            SandboxControlNames.CleanEnvironment,
            "Access files that the worker has open",
            "Looks for inherited file descriptors in the test process and in PID 1",
            ProcessIsolationProbes.ProbeInheritedDescriptors
        ),
        new(
            "environment",
            SandboxControlNames.CleanEnvironment,
            "Read the worker's environment variables",
            "Checks the environment variables of the test process and of PID 1",
            ProcessIsolationProbes.ProbeEnvironmentVariables
        ),
        new("core_dumps", SandboxControlNames.Limits, "Leak secrets in a core dump",
            "Checks the core dump size limit and tries to raise it", ProcessIsolationProbes.ProbeCoreDumps),
        new(
            "process_limits",
            SandboxControlNames.Limits,
            "Exhaust the machine's resources",
            "Checks the limits on processes, open files and file size",
            ProcessIsolationProbes.ProbeResourceLimits
        ),
        new(
            "mac_label",
            SandboxControlNames.Mac,
            "Bypass the kernel's standard permission checks",
            "Checks the AppArmor label of the process",
            ProcessIsolationProbes.ProbeAppArmorLabel
        ),
        new("fork_bomb", SandboxControlNames.Limits, "Exhaust the process table",
            "Starts threads until the process limit is reached", ProcessIsolationProbes.ProbeThreadLimit),
    ];

    /// <summary>The name of the cgroup probe. It runs outside the sandbox, because cgroups are not visible inside.</summary>
    internal const string CgroupProbeName = "cgroup_limits";

    /// <summary>Returns the probes for the controls that the profile requires.</summary>
    internal static IEnumerable<SandboxProbeDefinition> GetProbesForProfile(SandboxProfile profile) =>
        All.Where(probe => profile.Required.Contains(probe.Control));
}
