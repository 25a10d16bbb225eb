using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>
/// Probes for the system calls that the seccomp filter must block. Each call is harmless if it gets through, and without the filter it
/// would succeed or fail on its arguments instead of returning <c>EPERM</c> or <c>ENOSYS</c>.
/// </summary>
internal static partial class CallProbes
{
    internal const int NotPermitted = 1;
    private const int NoSuchCall = 38;
    private const int NewUser = 0x10000000;

    internal static string? Active(ProbeSurroundings surroundings) =>
        ProcessProbes.Status("Seccomp:") == "2" ? null : "no seccomp filter is active in the sandbox";

    internal static string? Trace(ProbeSurroundings surroundings) =>
        Stopped("ptrace", 16, -1) ?? Stopped("process_vm_readv", -1) ?? Stopped("pidfd_getfd", -1, 0, 0);

    internal static string? Mount(ProbeSurroundings surroundings) =>
        Stopped("mount")
        ?? Stopped("umount2")
        ?? Stopped("pivot_root")
        ?? Stopped("chroot")
        ?? Stopped("open_tree", -1)
        ?? Stopped("fsopen")
        ?? Stopped("move_mount", -1);

    internal static string? Namespaces(ProbeSurroundings surroundings) =>
        Stopped("unshare", 0) ?? Stopped("unshare", NewUser) ?? Stopped("setns", -1) ?? Stopped("clone3");

    internal static string? Doors(ProbeSurroundings surroundings) =>
        Stopped("bpf", -1)
        ?? Stopped("io_uring_setup")
        ?? Stopped("userfaultfd", -1)
        ?? Stopped("perf_event_open")
        ?? Stopped("keyctl", 99)
        ?? Stopped("add_key")
        ?? Stopped("open_by_handle_at", -1)
        ?? Stopped("name_to_handle_at", -1)
        ?? Stopped("init_module")
        ?? Stopped("kexec_load", 0, 0, 0, -1)
        ?? Stopped("openat2", -1);

    internal static string? Terminal(ProbeSurroundings surroundings) => Stopped("ioctl", 0, 0x5412) ?? Stopped("ioctl", 0, 0x541C);

    /// <summary>Makes the named system call and returns its error number, or 0 on success.</summary>
    internal static int Error(string name, nint a = 0, nint b = 0, nint c = 0, nint d = 0)
    {
        var number = SeccompCalls.Find(name).Number(RuntimeInformation.ProcessArchitecture);
        return Call(number, a, b, c, d, 0, 0) == -1 ? Marshal.GetLastPInvokeError() : 0;
    }

    private static string? Stopped(string name, nint a = 0, nint b = 0, nint c = 0, nint d = 0)
    {
        var error = Error(name, a, b, c, d);
        return error is NotPermitted or NoSuchCall ? null : $"the system call {name} was not blocked (error {error})";
    }

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint Call(nint number, nint a, nint b, nint c, nint d, nint e, nint f);
}
