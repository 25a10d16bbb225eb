using Cavra.Actors.Policy.Sandbox;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>Defines one escape attempt that a sandbox must block.</summary>
/// <param name="Name">The name used in reports.</param>
/// <param name="Control">The control that should block the attempt.</param>
/// <param name="Threat">What an attacker would gain.</param>
/// <param name="Tries">A description of the attempt.</param>
/// <param name="Run">
/// Makes the attempt, and returns null if it was blocked or a description of what succeeded. It must have no side effects, because it is
/// also run without a sandbox.
/// </param>
internal sealed record Probe(string Name, string Control, string Threat, string Tries, Func<ProbeSurroundings, string?> Run);

/// <summary>The facts about the worker that probes need inside the sandbox.</summary>
/// <param name="Processes">The limit on processes and threads.</param>
/// <param name="OpenPort">A loopback port that the worker listens on and that the sandbox must not reach.</param>
/// <param name="AbstractName">The name of an abstract Unix socket that the worker listens on.</param>
/// <param name="ListedPort">A port that the sandbox is allowed to reach, or 0 if the profile denies network access.</param>
/// <param name="WorkerPid">The worker's PID outside the sandbox.</param>
/// <param name="Mac">Whether mandatory access control must be active.</param>
internal sealed record ProbeSurroundings(int Processes, int OpenPort, string AbstractName, int ListedPort, int WorkerPid, bool Mac)
{
    /// <summary>Converts the context to command-line arguments for the probe process.</summary>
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

/// <summary>The result of one sandbox probe.</summary>
/// <param name="Broken">Null if the attempt was blocked. Otherwise, what succeeded or why the outcome is unknown.</param>
internal sealed record ProbeResult(string Name, string Control, string? Broken)
{
    /// <summary>Whether the probe timed out without a result. The control must not be trusted until another probe finishes.</summary>
    internal bool IsOpen { get; init; }
}

/// <summary>Lists the sandbox probes in execution order. The probe that fills the process table runs last.</summary>
internal static class ProbeTable
{
    /// <summary>All probes. A profile runs only those for the controls that it requires.</summary>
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

    /// <summary>The name of the cgroup probe. It runs outside the sandbox, because cgroups are not visible inside.</summary>
    internal const string CgroupProbe = "cgroup_limits";

    /// <summary>Returns the probes for the controls that the profile requires.</summary>
    internal static IEnumerable<Probe> Of(SandboxProfile profile) => All.Where(probe => profile.Required.Contains(probe.Control));
}
