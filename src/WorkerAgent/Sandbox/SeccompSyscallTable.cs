using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// The system calls that the seccomp filter handles, with their x86-64 and arm64 numbers. A number of -1 means that the architecture lacks
/// the call.
/// </summary>
internal static partial class SeccompSyscallTable
{
    internal readonly record struct SyscallDefinition(string Name, int X64, int Arm64)
    {
        internal int GetNumber(Architecture architecture) => architecture == Architecture.X64 ? X64 : Arm64;
    }

    /// <summary>System calls that steps never need. They fail with <c>EPERM</c>.</summary>
    internal static readonly SyscallDefinition[] Denied =
    [
        // Mounting and changing the root directory.
        new("mount", 165, 40), new("umount2", 166, 39), new("pivot_root", 155, 41), new("chroot", 161, 51),
        new("open_tree", 428, 428), new("move_mount", 429, 429), new("fsopen", 430, 430), new("fsconfig", 431, 431),
        new("fsmount", 432, 432), new("fspick", 433, 433), new("mount_setattr", 442, 442), new("open_tree_attr", 467, 467),
        // Creating and entering namespaces.
        new("unshare", 272, 97), new("setns", 308, 268),
        // Inspecting or controlling other processes.
        new("ptrace", 101, 117), new("process_vm_readv", 310, 270), new("process_vm_writev", 311, 271), new("pidfd_getfd", 438, 438),
        new("kcmp", 312, 272), new("process_madvise", 440, 440),
        // Loading kernel code and tracing the kernel.
        new("bpf", 321, 280), new("perf_event_open", 298, 241), new("init_module", 175, 105), new("finit_module", 313, 273),
        new("delete_module", 176, 106), new("create_module", 174, -1), new("kexec_load", 246, 104), new("kexec_file_load", 320, 294),
        new("lookup_dcookie", 212, 18), new("syslog", 103, 116),
        // Kernel keyrings, and memory operations used by kernel exploits.
        new("add_key", 248, 217), new("request_key", 249, 218), new("keyctl", 250, 219), new("userfaultfd", 323, 282),
        new("io_uring_setup", 425, 425), new("io_uring_enter", 426, 426), new("io_uring_register", 427, 427),
        new("vmsplice", 278, 75), new("move_pages", 279, 239), new("migrate_pages", 256, 238),
        // Changing machine-wide state.
        new("reboot", 169, 142), new("swapon", 167, 224), new("swapoff", 168, 225), new("acct", 163, 89), new("quotactl", 179, 60),
        new("quotactl_fd", 443, 443), new("settimeofday", 164, 170), new("clock_settime", 227, 112), new("clock_adjtime", 305, 266),
        new("adjtimex", 159, 171), new("sethostname", 170, 161), new("setdomainname", 171, 162), new("iopl", 172, -1), new("ioperm", 173, -1),
        new("nfsservctl", 180, 42), new("vhangup", 153, 58), new("uselib", 134, -1), new("_sysctl", 156, -1), new("modify_ldt", 154, -1),
        // Opening files by handle, which bypasses the mount namespace, and watching files across the whole machine.
        new("name_to_handle_at", 303, 264), new("open_by_handle_at", 304, 265), new("fanotify_init", 300, 262),
        new("fanotify_mark", 301, 263),
    ];

    /// <summary>
    /// System calls that fail with <c>ENOSYS</c>, so that C libraries fall back to older calls whose flags the filter can inspect.
    /// </summary>
    internal static readonly SyscallDefinition[] Unimplemented = [new("clone3", 435, 435), new("openat2", 437, 437)];

    /// <summary>Returns the system call with this name from any of the tables.</summary>
    internal static SyscallDefinition GetByName(string name) => Denied.Concat(Unimplemented).Concat(Allowed).First(call => call.Name == name);

    internal static readonly SyscallDefinition Clone = new("clone", 56, 220);
    internal static readonly SyscallDefinition Ioctl = new("ioctl", 16, 29);
    internal static readonly SyscallDefinition Socket = new("socket", 41, 198);
    internal static readonly SyscallDefinition SocketPair = new("socketpair", 53, 199);
    internal static readonly SyscallDefinition Setrlimit = new("setrlimit", 160, 164);
    internal static readonly SyscallDefinition Prlimit64 = new("prlimit64", 302, 261);

    /// <summary>The system calls that set a file's mode, with the index of the mode argument.</summary>
    internal static readonly (SyscallDefinition Call, int Mode)[] ModeSettingCalls =
    [
        (new("chmod", 90, -1), 1), (new("fchmod", 91, 52), 1), (new("fchmodat", 268, 53), 2), (new("fchmodat2", 452, 452), 2),
        (new("creat", 85, -1), 1), (new("mknod", 133, -1), 1), (new("mknodat", 259, 33), 2),
    ];

    /// <summary>The system calls that can create a file, with the indexes of the flags and mode arguments.</summary>
    internal static readonly (SyscallDefinition Call, int Flags, int Mode)[] OpenCalls = [(new("open", 2, -1), 1, 2), (new("openat", 257, 56), 2, 3)];
}
