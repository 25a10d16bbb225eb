using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>One attempt that a sandbox must stop.</summary>
/// <param name="Name">Its name in reports.</param>
/// <param name="Control">The control that stops it: what is missing when it goes through.</param>
/// <param name="Threat">What someone would gain.</param>
/// <param name="Tries">What is tried, in words.</param>
/// <param name="Run">Tries it. It must change nothing on a machine where it succeeds: it is also run without a sandbox. Null when it was stopped,
/// else what went through.</param>
internal sealed record Probe(string Name, string Control, string Threat, string Tries, Func<ProbeSurroundings, string?> Run);

/// <summary>What a probe inside has to know of the outside.</summary>
/// <param name="Processes">Limit of processes and threads.</param>
/// <param name="OpenPort">A port on which the worker listens at its loopback, that the step does not list.</param>
/// <param name="AbstractName">An abstract unix socket on which the worker listens.</param>
/// <param name="ListedPort">A port that the step lists; 0 when the profile gives none.</param>
/// <param name="WorkerPid">The worker's number outside.</param>
/// <param name="Mac">Mandatory access control must be active.</param>
internal sealed record ProbeSurroundings(int Processes, int OpenPort, string AbstractName, int ListedPort, int WorkerPid, bool Mac)
{
    /// <summary>As arguments of the probe's run.</summary>
    internal string[] ToArguments() => [$"{Processes}", $"{OpenPort}", AbstractName, $"{ListedPort}", $"{WorkerPid}", $"{Mac}"];

    internal static ProbeSurroundings FromArguments(string[] arguments) =>
        new(
            int.Parse(arguments[0]),
            int.Parse(arguments[1]),
            arguments[2],
            int.Parse(arguments[3]),
            int.Parse(arguments[4]),
            bool.Parse(arguments[5])
        );
}

/// <summary>What one probe found.</summary>
/// <param name="Broken">Null when it was stopped, else what went through, or why that is not known.</param>
internal sealed record ProbeResult(string Name, string Control, string? Broken)
{
    /// <summary>The probe was too slow to tell. Nothing may rely on the control before another one has ended.</summary>
    internal bool IsOpen { get; init; }
}

/// <summary>The probes of a profile, in the order in which they run. The one that fills the process table comes last.</summary>
internal static class ProbeTable
{
    /// <summary>All of them; those of controls that a profile lacks are left out there.</summary>
    internal static ImmutableArray<Probe> All { get; } =
    [
        new(
            "root_write",
            SandboxControls.ReadOnlyRoot,
            "Modify the machine's programs or configuration",
            "Tries to create files in /, /usr, /etc, /run, /var and /dev",
            FileProbes.WriteRoot
        ),
        new(
            "host_files",
            SandboxControls.ReadOnlyRoot,
            "Read the machine's secrets",
            "Tries to open /etc/shadow, /root, /home, /var/lib, /sys/kernel and /proc/kcore",
            FileProbes.ReadHost
        ),
        new(
            "bounded_memory_files",
            SandboxControls.EphemeralFiles,
            "Fill the machine's memory or disk with files",
            "Checks that /tmp and /dev/shm are in memory and have size limits",
            FileProbes.TemporaryFolders
        ),
        new(
            "other_processes",
            SandboxControls.Namespaces,
            "View or signal other processes",
            "Looks for the worker in /proc and tries to signal it",
            ProcessProbes.SeeOthers
        ),
        new("hosts_names", SandboxControls.Namespaces, "Change the hostname", "Tries to call sethostname", ProcessProbes.Rename),
        new("user_ids", SandboxControls.UidMapping, "Act as root outside the sandbox",
            "Checks that the sandbox's user ID map does not include root (UID 0)", ProcessProbes.UserIds),
        new(
            "capabilities",
            SandboxControls.NoCapabilities,
            "Use root privileges",
            "Checks the process's Linux capabilities, NoNewPrivs flag and group memberships",
            ProcessProbes.Capabilities
        ),
        new(
            "setuid",
            SandboxControls.NoCapabilities,
            "Run or create a setuid program",
            "Looks for mounts that allow setuid and tries to create a setuid file",
            FileProbes.SetUserId
        ),
        new("seccomp_active", SandboxControls.Seccomp, "Attack the kernel", "Checks that a seccomp filter is active", CallProbes.Active),
        new("ptrace", SandboxControls.Seccomp, "Take over another process", "Calls ptrace and process_vm_readv", CallProbes.Trace),
        new("mount", SandboxControls.Seccomp, "Change mounts", "Calls mount, umount2, pivot_root, open_tree and fsopen", CallProbes.Mount),
        new(
            "user_namespace",
            SandboxControls.Seccomp,
            "Gain root in a new user namespace",
            "Calls unshare, setns and clone3",
            CallProbes.Namespaces
        ),
        new(
            "kernel_doors",
            SandboxControls.Seccomp,
            "Exploit rarely used kernel interfaces",
            "Calls bpf, io_uring, userfaultfd, perf_event_open, keyctl, open_by_handle_at and init_module",
            CallProbes.Doors
        ),
        new("terminal_input", SandboxControls.Seccomp, "Inject terminal input", "Tries the TIOCSTI and TIOCLINUX ioctls", CallProbes.Terminal),
        new(
            "raw_sockets",
            SandboxControls.Seccomp,
            "Capture or spoof network traffic",
            "Tries to open raw, packet, vsock and Bluetooth sockets",
            NetworkProbes.RawSockets
        ),
        new(
            "connect_out",
            SandboxControls.NoEgress,
            "Access the network",
            "Tries to reach the worker's loopback interface, an external address and an abstract Unix socket, and looks for other interfaces",
            NetworkProbes.ConnectOut
        ),
        new(
            "connect_out",
            SandboxControls.EgressByList,
            "Access network addresses that are not on the allowlist",
            "Runs the network isolation tests and checks that an address on the allowlist is reachable",
            NetworkProbes.ConnectOut
        ),
        new(
            "descriptors",
            SandboxControls.CleanEnvironment,
            "Use the worker's open files",
            "Looks for inherited file descriptors in the test process and in PID 1",
            ProcessProbes.Descriptors
        ),
        new(
            "environment",
            SandboxControls.CleanEnvironment,
            "Read the worker's environment variables",
            "Checks the environment variables of the test process and of PID 1",
            ProcessProbes.Variables
        ),
        new("core_dumps", SandboxControls.Limits, "Leak secrets in a core dump",
            "Checks the core dump size limit and tries to raise it", ProcessProbes.DumpsOf),
        new(
            "process_limits",
            SandboxControls.Limits,
            "Exhaust the machine's resources",
            "Checks the limits on processes, open files and file size",
            ProcessProbes.Limits
        ),
        new(
            "mac_label",
            SandboxControls.Mac,
            "Bypass the kernel's standard permission checks",
            "Checks the AppArmor label of the process",
            ProcessProbes.MacLabel
        ),
        new("fork_bomb", SandboxControls.Limits, "Exhaust the process table",
            "Starts threads until the process limit is reached", ProcessProbes.ForkBomb),
    ];

    /// <summary>Looked at from outside, for inside nothing of it is to be seen.</summary>
    internal const string CgroupProbe = "cgroup_limits";

    /// <summary>The probes for a profile.</summary>
    internal static IEnumerable<Probe> Of(SandboxProfile profile) => All.Where(probe => profile.Required.Contains(probe.Control));
}
