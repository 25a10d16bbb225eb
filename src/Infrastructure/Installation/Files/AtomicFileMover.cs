using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Atomically moves a file to a path unless that path exists. <see cref="File.Move(string, string, bool)"/> checks before it renames, so
/// two racing processes can both succeed, and the second replaces a file that the first has already read.
/// </summary>
public static partial class AtomicFileMover
{
    private const int AtCurrentDirectory = -100;
    private const uint NoReplace = 1;
    private const int ErrorFileExists = 17;

    /// <summary>Moves the file and returns true, or deletes it and returns false if the destination exists.</summary>
    /// <exception cref="IOException">The move failed. The source file is deleted in this case too.</exception>
    public static bool TryMoveWithoutOverwrite(string sourcePath, string destinationPath)
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                if (CreateHardLink(sourcePath, destinationPath) == 0) return true;
                if (Marshal.GetLastPInvokeError() == ErrorFileExists) return false;
                // Some file systems do not support hard links, but most of those support a non-replacing rename.
                if (RenameAt2(AtCurrentDirectory, sourcePath, AtCurrentDirectory, destinationPath, NoReplace) == 0) return true;
                if (Marshal.GetLastPInvokeError() == ErrorFileExists) return false;
            }

            // Fall back to a plain move if neither is supported. It also throws a descriptive exception for any other error.
            File.Move(sourcePath, destinationPath, overwrite: false);
            return true;
        }
        catch (IOException) when (File.Exists(destinationPath))
        {
            return false;
        }
        finally
        {
            File.Delete(sourcePath);
        }
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int CreateHardLink(string existing, string name);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "renameat2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int RenameAt2(int oldDirectoryFd, string oldPath, int newDirectoryFd, string newPath, uint flags);
}
