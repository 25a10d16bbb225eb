using System.Security.Cryptography;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Retention;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Archives evidence in a local folder. A bundle gets its final file name only after it has been completely written to disk.</summary>
internal sealed class FolderEvidenceArchive(string root) : IEvidenceArchive
{
    private const string TempFileSuffix = ".part";

    public string GetBundleLocation(string name) => Path.Combine(root, name);

    public async Task SaveBundleAsync(string location, Stream bundle, string sha256, CancellationToken cancellationToken)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(location)!, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            var tempPath = location + TempFileSuffix;
            await using (var output = new FileStream(tempPath, new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }))
            {
                await bundle.CopyToAsync(output, cancellationToken);
                await output.FlushAsync(cancellationToken);
                RandomAccess.FlushToDisk(output.SafeFileHandle);
            }

            // Read the file back and verify its hash: it will be the only copy after the database rows are deleted.
            await using (var written = File.OpenRead(tempPath))
            {
                if (Convert.ToHexStringLower(await SHA256.HashDataAsync(written, cancellationToken)) != sha256)
                    throw new IOException($"verification failed: the content of {location} differs from what was written");
            }

            File.Move(tempPath, location, overwrite: true);
            // Sync the directories too. The events are deleted from the database next, so the entries for the file and any new folders must
            // survive a power loss.
            var rootLength = Path.TrimEndingDirectorySeparator(root).Length;
            for (var folder = Path.GetDirectoryName(location); folder?.Length >= rootLength; folder = Path.GetDirectoryName(folder))
                AppendOnlyFile.SyncDirectory(folder);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    /// <summary>
    /// Makes the bundle read-only, which protects it from being discarded. A database copy made before the bundle was recorded would treat
    /// the bundle as an orphan.
    /// </summary>
    public void MarkAsRetained(string location)
    {
        try
        {
            File.SetUnixFileMode(location, UnixFileMode.UserRead);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Some file systems do not support Unix file modes.
        }
    }

    public Task<bool> TryDeleteBundleAsync(string location, CancellationToken cancellationToken)
    {
        if (ResolvePathInRoot(location) is not { } path || IsReadOnlyFile(path))
            return Task.FromResult(false);
        try
        {
            // If the server died before it created the bundle's folder, there is nothing to delete.
            if (!Directory.Exists(Path.GetDirectoryName(path))) return Task.FromResult(true);
            File.Delete(path + TempFileSuffix);
            File.Delete(path);
            return Task.FromResult(true);
        }
        catch (UnauthorizedAccessException)
        {
            return Task.FromResult(false);
        }
    }

    public Task<Stream?> OpenBundleAsync(string location, CancellationToken cancellationToken) =>
        Task.FromResult<Stream?>(ResolvePathInRoot(location) is { } path && File.Exists(path) ? File.OpenRead(path) : null);

    private static bool IsReadOnlyFile(string path) =>
        File.Exists(path) && (File.GetUnixFileMode(path) & UnixFileMode.UserWrite) == UnixFileMode.None;

    private string? ResolvePathInRoot(string location)
    {
        var path = Path.GetFullPath(location);
        return path.StartsWith(Path.TrimEndingDirectorySeparator(Path.GetFullPath(root)) + "/", StringComparison.Ordinal) ? path : null;
    }
}
