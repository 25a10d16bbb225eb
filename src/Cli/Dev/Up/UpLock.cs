using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// An exclusive lock on a data directory, which prevents a second <c>up</c> or a <c>reset</c> from using it. The kernel releases the lock
/// when the process exits.
/// </summary>
internal sealed class UpLock : IDisposable
{
    private readonly FileStream _file;

    private UpLock(FileStream file) => _file = file;

    /// <summary>Acquires the lock, or returns null if another process holds it.</summary>
    internal static UpLock? TryTake(DataDirectory data)
    {
        data.Create();
        try
        {
            return new UpLock(new FileStream(data.LockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Dispose() => _file.Dispose();
}
