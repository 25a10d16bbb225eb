namespace Cavra.Actors.Evidence.Bundles;

/// <summary>Creates temporary files that are unlinked immediately, so they disappear with the process however it exits.</summary>
public static class UnlinkedTempFile
{
    /// <summary>Creates a temporary file and opens it for reading and writing.</summary>
    /// <exception cref="IOException">The file cannot be created in the temporary directory.</exception>
    public static FileStream Create()
    {
        var path = Path.Combine(Path.GetTempPath(), $"cavra-{Guid.NewGuid():N}");
        var file = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });
        File.Delete(path);
        return file;
    }
}
