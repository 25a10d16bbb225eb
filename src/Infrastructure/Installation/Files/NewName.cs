using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Files;

/// <summary>
/// Gives a finished file its name unless another file has it. <see cref="File.Move(string, string, bool)"/> looks first and renames then: of two
/// processes that do so at the same time both succeed, and the second replaces what the first has already read.
/// </summary>
public static partial class NewName
{
    private const int CurrentFolder = -100;
    private const uint NoReplace = 1;
    private const int Exists = 17;

    /// <summary>Whether the file got the name; if not, it is deleted.</summary>
    /// <exception cref="IOException">The name cannot be given; the file is deleted too.</exception>
    public static bool TryGive(string made, string path)
    {
        try
        {
            if (Link(made, path) == 0) return true;
            if (Marshal.GetLastPInvokeError() == Exists) return false;
            // Some file systems have no hard links; most of those can rename without replacing.
            if (Rename(CurrentFolder, made, CurrentFolder, path, NoReplace) == 0) return true;
            if (Marshal.GetLastPInvokeError() == Exists) return false;
            // Few can do neither; and whatever else is wrong, this says it.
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
