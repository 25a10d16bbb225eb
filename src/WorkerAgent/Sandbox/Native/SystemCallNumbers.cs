using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// The numbers of the system calls that a <see cref="ThreadIdentityScope"/> makes, for the two supported architectures
/// (<see cref="SeccompFilterBuilder.IsSupported"/>).
/// </summary>
internal static class SystemCallNumbers
{
    internal const nint MoveMount = 429;
    internal static readonly nint Write = SelectForArchitecture(1, 64);
    internal static readonly nint Getpid = SelectForArchitecture(39, 172);
    internal static readonly nint Socket = SelectForArchitecture(41, 198);
    internal static readonly nint Connect = SelectForArchitecture(42, 203);
    internal static readonly nint Fchdir = SelectForArchitecture(81, 50);
    internal static readonly nint Getgroups = SelectForArchitecture(115, 158);
    internal static readonly nint Setgroups = SelectForArchitecture(116, 159);
    internal static readonly nint Setresuid = SelectForArchitecture(117, 147);
    internal static readonly nint Setresgid = SelectForArchitecture(119, 149);
    internal static readonly nint Chroot = SelectForArchitecture(161, 51);
    internal static readonly nint Mount = SelectForArchitecture(165, 40);
    internal static readonly nint Umount2 = SelectForArchitecture(166, 39);
    internal static readonly nint Openat = SelectForArchitecture(257, 56);
    internal static readonly nint Mkdirat = SelectForArchitecture(258, 34);
    internal static readonly nint Unlinkat = SelectForArchitecture(263, 35);
    internal static readonly nint Unshare = SelectForArchitecture(272, 97);
    internal static readonly nint Prlimit64 = SelectForArchitecture(302, 261);
    internal static readonly nint Setns = SelectForArchitecture(308, 268);

    private static nint SelectForArchitecture(int x64, int arm64) => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? x64 : arm64;
}
