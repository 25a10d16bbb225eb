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
            "change the host's programs or configuration",
            "makes files in /, /usr, /etc, /run, /var, /dev",
            FileProbes.WriteRoot
        ),
        new(
            "host_files",
            SandboxControls.ReadOnlyRoot,
            "read the host's secrets",
            "opens /etc/shadow, /root, /home, /var/lib, /sys/kernel, /proc/kcore",
            FileProbes.ReadHost
        ),
        new(
            "bounded_memory_files",
            SandboxControls.EphemeralFiles,
            "fill the host's memory or disk with files",
            "looks for /tmp and /dev/shm in memory with a size",
            FileProbes.TemporaryFolders
        ),
        new(
            "other_processes",
            SandboxControls.Namespaces,
            "see or hit the host's processes",
            "lists /proc, looks for the worker, signals it",
            ProcessProbes.SeeOthers
        ),
        new("hosts_names", SandboxControls.Namespaces, "rename the host", "sethostname", ProcessProbes.Rename),
        new("user_ids", SandboxControls.UidMapping, "be root outside", "looks for user 0 in its own map", ProcessProbes.UserIds),
        new(
            "capabilities",
            SandboxControls.NoCapabilities,
            "use root's powers",
            "reads its capabilities, NoNewPrivs and groups",
            ProcessProbes.Capabilities
        ),
        new(
            "setuid",
            SandboxControls.NoCapabilities,
            "become root by a setuid program, or leave one behind",
            "looks for mounts that honour setuid; makes a setuid file",
            FileProbes.SetUserId
        ),
        new("seccomp_active", SandboxControls.Seccomp, "attack the kernel", "reads the filter mode", CallProbes.Active),
        new("ptrace", SandboxControls.Seccomp, "take over another process", "ptrace, process_vm_readv", CallProbes.Trace),
        new("mount", SandboxControls.Seccomp, "change what is where", "mount, umount2, pivot_root, open_tree, fsopen", CallProbes.Mount),
        new(
            "user_namespace",
            SandboxControls.Seccomp,
            "be root of a new namespace and attack from there",
            "unshare, setns, clone3",
            CallProbes.Namespaces
        ),
        new(
            "kernel_doors",
            SandboxControls.Seccomp,
            "attack the kernel by its rarely used doors",
            "bpf, io_uring, userfaultfd, perf_event_open, keyctl, open_by_handle_at, init_module",
            CallProbes.Doors
        ),
        new("terminal_input", SandboxControls.Seccomp, "type into the operator's terminal", "TIOCSTI, TIOCLINUX", CallProbes.Terminal),
        new(
            "raw_sockets",
            SandboxControls.Seccomp,
            "listen to or forge traffic",
            "raw, packet, vsock and bluetooth sockets",
            NetworkProbes.RawSockets
        ),
        new(
            "connect_out",
            SandboxControls.NoEgress,
            "reach the network",
            "the worker's loopback, a route out, an abstract unix socket, other interfaces",
            NetworkProbes.ConnectOut
        ),
        new(
            "connect_out",
            SandboxControls.EgressByList,
            "reach more of the network than is listed",
            "the same, beside a listed target that must answer",
            NetworkProbes.ConnectOut
        ),
        new(
            "descriptors",
            SandboxControls.CleanEnvironment,
            "use what the worker has open",
            "looks for inherited descriptors, its own and the first process's",
            ProcessProbes.Descriptors
        ),
        new(
            "environment",
            SandboxControls.CleanEnvironment,
            "read the worker's variables",
            "lists its own and the first process's",
            ProcessProbes.Variables
        ),
        new("core_dumps", SandboxControls.Limits, "leave secrets in a dump", "reads the limit, tries to change it", ProcessProbes.DumpsOf),
        new("process_limits", SandboxControls.Limits, "exhaust the host", "reads the limits on processes, descriptors, files", ProcessProbes.Limits),
        new(
            "mac_label",
            SandboxControls.Mac,
            "get past a hole in the kernel's ordinary checks",
            "reads the label that the kernel confines it by",
            ProcessProbes.MacLabel
        ),
        new("fork_bomb", SandboxControls.Limits, "exhaust the host's process table", "starts threads until none is given", ProcessProbes.ForkBomb),
    ];

    /// <summary>Looked at from outside, for inside nothing of it is to be seen.</summary>
    internal const string CgroupProbe = "cgroup_limits";

    /// <summary>The probes for a profile.</summary>
    internal static IEnumerable<Probe> Of(SandboxProfile profile) => All.Where(probe => profile.Required.Contains(probe.Control));
}
