using System.Security.Cryptography;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Retention;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Evidence in a folder. A bundle has its name only when all of it is on the disk.</summary>
internal sealed class FolderArchive(string root) : IEvidenceArchive
{
    private const string Draft = ".part";

    public string Locate(string name) => Path.Combine(root, name);

    public async Task Save(string location, Stream bundle, string sha256, CancellationToken cancellationToken)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(location)!, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            var draft = location + Draft;
            await using (var to = new FileStream(draft, new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }))
            {
                await bundle.CopyToAsync(to, cancellationToken);
                await to.FlushAsync(cancellationToken);
                RandomAccess.FlushToDisk(to.SafeFileHandle);
            }

            // What is read back is what will be there when the database has nothing left of it.
            await using (var written = File.OpenRead(draft))
            {
                if (Convert.ToHexStringLower(await SHA256.HashDataAsync(written, cancellationToken)) != sha256)
                    throw new IOException($"verification failed: the content of {location} differs from what was written");
            }

            File.Move(draft, location, overwrite: true);
            // The database removes events next: the names of the file and of new folders have to outlive a loss of power as well.
            var top = Path.TrimEndingDirectorySeparator(root).Length;
            for (var folder = Path.GetDirectoryName(location); folder?.Length >= top; folder = Path.GetDirectoryName(folder))
                AppendOnly.SyncFolder(folder);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    /// <summary>
    /// Nobody may write it any more. A copy of the database, made before the bundle was recorded, takes it for one that belongs to no run.
    /// </summary>
    public void Keep(string location)
    {
        try
        {
            File.SetUnixFileMode(location, UnixFileMode.UserRead);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Some file systems have no modes.
        }
    }

    public Task<bool> Discard(string location, CancellationToken cancellationToken)
    {
        if (Inside(location) is not { } path || IsKept(path)) return Task.FromResult(false);
        try
        {
            // A host that died before it had a folder for the bundle left nothing.
            if (!Directory.Exists(Path.GetDirectoryName(path))) return Task.FromResult(true);
            File.Delete(path + Draft);
            File.Delete(path);
            return Task.FromResult(true);
        }
        catch (UnauthorizedAccessException)
        {
            return Task.FromResult(false);
        }
    }

    public Task<Stream?> Open(string location, CancellationToken cancellationToken) =>
        Task.FromResult<Stream?>(Inside(location) is { } path && File.Exists(path) ? File.OpenRead(path) : null);

    private static bool IsKept(string path) => File.Exists(path) && (File.GetUnixFileMode(path) & UnixFileMode.UserWrite) == UnixFileMode.None;

    private string? Inside(string location)
    {
        var path = Path.GetFullPath(location);
        return path.StartsWith(Path.TrimEndingDirectorySeparator(Path.GetFullPath(root)) + "/", StringComparison.Ordinal) ? path : null;
    }
}
