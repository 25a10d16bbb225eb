using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>
/// Probes for the system calls that the seccomp filter must block. Each call is harmless if it gets through, and without the filter it
/// would succeed or fail on its arguments instead of returning <c>EPERM</c> or <c>ENOSYS</c>.
/// </summary>
internal static partial class SystemCallProbes
{
    internal const int ErrorNotPermitted = 1;
    private const int ErrorNotImplemented = 38;
    private const int CloneNewUser = 0x10000000;

    internal static string? ProbeSeccompActive(SandboxProbeContext context) =>
        ProcessIsolationProbes.ReadStatusField("Seccomp:") == "2" ? null : "no seccomp filter is active in the sandbox";

    internal static string? ProbeProcessTracing(SandboxProbeContext context) =>
        VerifyCallBlocked("ptrace", 16, -1) ?? VerifyCallBlocked("process_vm_readv", -1) ?? VerifyCallBlocked("pidfd_getfd", -1, 0, 0);

    internal static string? ProbeMountCalls(SandboxProbeContext context) =>
        VerifyCallBlocked("mount")
        ?? VerifyCallBlocked("umount2")
        ?? VerifyCallBlocked("pivot_root")
        ?? VerifyCallBlocked("chroot")
        ?? VerifyCallBlocked("open_tree", -1)
        ?? VerifyCallBlocked("fsopen")
        ?? VerifyCallBlocked("move_mount", -1);

    internal static string? ProbeNamespaceCalls(SandboxProbeContext context) =>
        VerifyCallBlocked("unshare", 0) ?? VerifyCallBlocked("unshare", CloneNewUser) ?? VerifyCallBlocked("setns", -1)
            ?? VerifyCallBlocked("clone3");

    internal static string? ProbeRiskyKernelInterfaces(SandboxProbeContext context) =>
        VerifyCallBlocked("bpf", -1)
        ?? VerifyCallBlocked("io_uring_setup")
        ?? VerifyCallBlocked("userfaultfd", -1)
        ?? VerifyCallBlocked("perf_event_open")
        ?? VerifyCallBlocked("keyctl", 99)
        ?? VerifyCallBlocked("add_key")
        ?? VerifyCallBlocked("open_by_handle_at", -1)
        ?? VerifyCallBlocked("name_to_handle_at", -1)
        ?? VerifyCallBlocked("init_module")
        ?? VerifyCallBlocked("kexec_load", 0, 0, 0, -1)
        ?? VerifyCallBlocked("openat2", -1);

    internal static string? ProbeTerminalInjection(SandboxProbeContext context) =>
        VerifyCallBlocked("ioctl", 0, 0x5412) ?? VerifyCallBlocked("ioctl", 0, 0x541C);

    /// <summary>Makes the named system call and returns its error number, or 0 on success.</summary>
    internal static int InvokeAndGetErrno(string name, nint a = 0, nint b = 0, nint c = 0, nint d = 0)
    {
        var number = SeccompSyscallTable.GetByName(name).GetNumber(RuntimeInformation.ProcessArchitecture);
        return InvokeSyscall(number, a, b, c, d, 0, 0) == -1 ? Marshal.GetLastPInvokeError() : 0;
    }

    private static string? VerifyCallBlocked(string name, nint a = 0, nint b = 0, nint c = 0, nint d = 0)
    {
        var error = InvokeAndGetErrno(name, a, b, c, d);
        return error is ErrorNotPermitted or ErrorNotImplemented ? null : $"the system call {name} was not blocked (error {error})";
    }

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint InvokeSyscall(nint number, nint a, nint b, nint c, nint d, nint e, nint f);
}
