namespace Cavra.Actors.Evidence.Bundles;

/// <summary>A temporary file without a name: it goes with this process, however that ends.</summary>
public static class UnnamedFile
{
    /// <summary>Makes one, to write and to read.</summary>
    /// <exception cref="IOException">The temporary folder takes none.</exception>
    public static FileStream Open()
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
