using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// The numbers of the system calls that a <see cref="ThreadIdentityScope"/> makes, for the two supported architectures
/// (<see cref="SeccompFilter.IsSupported"/>).
/// </summary>
internal static class SystemCallNumbers
{
    internal const nint MoveMount = 429;
    internal static readonly nint Write = Of(1, 64);
    internal static readonly nint Getpid = Of(39, 172);
    internal static readonly nint Socket = Of(41, 198);
    internal static readonly nint Connect = Of(42, 203);
    internal static readonly nint Fchdir = Of(81, 50);
    internal static readonly nint Getgroups = Of(115, 158);
    internal static readonly nint Setgroups = Of(116, 159);
    internal static readonly nint Setresuid = Of(117, 147);
    internal static readonly nint Setresgid = Of(119, 149);
    internal static readonly nint Chroot = Of(161, 51);
    internal static readonly nint Mount = Of(165, 40);
    internal static readonly nint Umount2 = Of(166, 39);
    internal static readonly nint Openat = Of(257, 56);
    internal static readonly nint Mkdirat = Of(258, 34);
    internal static readonly nint Unlinkat = Of(263, 35);
    internal static readonly nint Unshare = Of(272, 97);
    internal static readonly nint Prlimit64 = Of(302, 261);
    internal static readonly nint Setns = Of(308, 268);

    private static nint Of(int x64, int arm64) => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? x64 : arm64;
}
