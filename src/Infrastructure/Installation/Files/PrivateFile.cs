namespace Cavra.Actors.Installation.Files;

/// <summary>Writes files atomically, with permissions that allow only the owner to read them.</summary>
public static class PrivateFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>
    /// Writes a file with mode 0600 and replaces the existing one atomically, so readers see either the old or the new content.
    /// </summary>
    public static void WriteAtomically(string path, string content)
    {
        var folder = Path.GetDirectoryName(path)!;
        CreateFolder(folder);
        var temporary = Path.Combine(folder, $".{Path.GetFileName(path)}.{Environment.ProcessId}.{Path.GetRandomFileName()}");
        using (var writer = new StreamWriter(temporary, CreateOptions(FileMode.CreateNew, FileAccess.Write))) writer.Write(content);
        File.Move(temporary, path, overwrite: true);
    }

    /// <summary>Returns options that create a file with mode 0600. On Windows, the file inherits the permissions of its directory.</summary>
    public static FileStreamOptions CreateOptions(FileMode mode, FileAccess access)
    {
        var options = new FileStreamOptions { Mode = mode, Access = access };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = OwnerOnly;
        return options;
    }

    /// <summary>Creates a file that disappears when it is closed, even if the process crashes.</summary>
    public static FileStream CreateTemporary(string folder, int bufferSize = 4096)
    {
        var path = Path.Combine(folder, $"cavra-{Guid.NewGuid():N}");
        var options = CreateOptions(FileMode.CreateNew, FileAccess.ReadWrite);
        options.BufferSize = bufferSize;
        // Windows cannot unlink an open file.
        if (OperatingSystem.IsWindows()) options.Options = FileOptions.DeleteOnClose;
        var file = new FileStream(path, options);
        if (!OperatingSystem.IsWindows()) File.Delete(path);
        return file;
    }

    /// <summary>
    /// Creates a directory with mode 0700 if it does not exist. For a subdirectory of a data directory, call
    /// <see cref="DataDirectory.EnsureCreated"/> first.
    /// </summary>
    public static void CreateFolder(string folder)
    {
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(folder);
        else if (!Directory.Exists(folder)) Directory.CreateDirectory(folder, OwnerOnly | UnixFileMode.UserExecute);
    }

    /// <summary>
    /// Reads a file, creating it first if it does not exist. If two processes race to create it, one wins and both return its content.
    /// </summary>
    public static string ReadOrCreate(string path, Func<string> createContent)
    {
        if (File.Exists(path)) return File.ReadAllText(path);
        var tempPath = path + "." + Path.GetRandomFileName();
        WriteAtomically(tempPath, createContent());
        AtomicFileMover.TryMoveWithoutOverwrite(tempPath, path);
        return File.ReadAllText(path);
    }
}
