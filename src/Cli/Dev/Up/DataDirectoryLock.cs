using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// An exclusive lock on a data directory, which prevents a second <c>up</c> or a <c>reset</c> from using it. The kernel releases the lock
/// when the process exits.
/// </summary>
internal sealed class DataDirectoryLock : IDisposable
{
    private readonly FileStream _file;

    private DataDirectoryLock(FileStream file) => _file = file;

    /// <summary>Acquires the lock, or returns null if another process holds it.</summary>
    internal static DataDirectoryLock? TryAcquire(DataDirectory data)
    {
        data.EnsureCreated();
        try
        {
            return new DataDirectoryLock(new FileStream(data.LockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose() => _file.Dispose();
}
