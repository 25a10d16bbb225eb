using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>Checks a file's owner and permissions without following symbolic links.</summary>
internal static unsafe partial class SecretFileValidator
{
    private const int AtCurrentDirectory = -100;
    private const int NoFollow = 0x100;
    private const uint StatxTypeModeUid = 0x1 | 0x2 | 0x8;
    private const int TypeMask = 0xF000;
    private const int RegularFile = 0x8000;
    private const int GroupAndOtherMask = 0x3F;

    /// <summary>
    /// Returns why a file is unsafe for a secret, or null if it is a regular file that the process's user owns and no one else can access.
    /// </summary>
    /// <param name="isMounted">
    /// Whether another user may own the file. Secrets mounted by a platform belong to root, and the platform controls who can read them.
    /// </param>
    internal static string? FindSecurityProblem(string path, bool isMounted = false)
    {
        if (!OperatingSystem.IsLinux()) return $"{path} can be used only on Linux";
        // `struct statx` has the same layout on every architecture: the UID is at offset 20 and the mode at offset 28.
        Span<byte> status = stackalloc byte[256];
        int result;
        fixed (byte* target = status)
            result = Statx(AtCurrentDirectory, path, NoFollow, StatxTypeModeUid, target);
        if (result != 0)
            return $"{path} cannot be read ({Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())})";
        var owner = BinaryPrimitives.ReadUInt32LittleEndian(status[20..]);
        var mode = BinaryPrimitives.ReadUInt16LittleEndian(status[28..]);
        if ((mode & TypeMask) != RegularFile)
            return $"{path} is not a regular file";
        if (owner != GetEffectiveUserId() && isMounted)
            return null;
        if (owner != GetEffectiveUserId())
            return $"{path} belongs to user {owner} but this process runs as user {GetEffectiveUserId()}. Change the file's owner with chown, or run the process as its owner";
        return (mode & GroupAndOtherMask) == 0
            ? null
            : $"{path} is accessible to other users (mode {Convert.ToString(mode & 0xFFF, 8)}). Run chmod 600 {ShellQuoting.Quote(path)}, and replace the file if it may "
                + "have been exposed";
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directoryFd, string path, int flags, uint mask, byte* status);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEffectiveUserId();
}
