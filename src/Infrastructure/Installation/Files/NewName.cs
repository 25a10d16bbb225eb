using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Atomically moves a file to a path unless that path exists. <see cref="File.Move(string, string, bool)"/> checks before it renames, so
/// two racing processes can both succeed, and the second replaces a file that the first has already read.
/// </summary>
public static partial class NewName
{
    private const int CurrentFolder = -100;
    private const uint NoReplace = 1;
    private const int Exists = 17;

    /// <summary>Moves the file and returns true, or deletes it and returns false if the destination exists.</summary>
    /// <exception cref="IOException">The move failed. The source file is deleted in this case too.</exception>
    public static bool TryGive(string made, string path)
    {
        try
        {
            if (Link(made, path) == 0) return true;
            if (Marshal.GetLastPInvokeError() == Exists) return false;
            // Some file systems do not support hard links, but most of those support a non-replacing rename.
            if (Rename(CurrentFolder, made, CurrentFolder, path, NoReplace) == 0) return true;
            if (Marshal.GetLastPInvokeError() == Exists) return false;
            // Fall back to a plain move if neither is supported. It also throws a descriptive exception for any other error.
            File.Move(made, path, overwrite: false);
            return true;
        }
        finally
        {
            File.Delete(made);
        }
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Link(string existing, string name);

    [LibraryImport("libc", EntryPoint = "renameat2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Rename(int oldFolder, string oldPath, int newFolder, string newPath, uint flags);
}
