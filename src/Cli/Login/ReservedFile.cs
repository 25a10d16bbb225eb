using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Login;

/// <summary>
/// The next version of a file, whose disk space is allocated before its content is known. A refresh token works only once, so a full disk
/// must be detected before the token is sent. The caller must hold the file's lock.
/// </summary>
internal sealed class ReservedFile : IDisposable
{
    private const int SpareBytes = 4096;
    private const int MaxMoveAttempts = 40;
    private static readonly TimeSpan MoveRetryDelay = TimeSpan.FromMilliseconds(25);
    private readonly string _path;
    private readonly FileStream _file;

    /// <exception cref="CliFailureException">The space cannot be allocated.</exception>
    internal ReservedFile(string path)
    {
        _path = path;
        try
        {
            File.Delete(TemporaryPath);
            var options = PrivateFile.CreateOptions(FileMode.CreateNew, FileAccess.Write);
            options.BufferSize = 0;
            _file = new FileStream(TemporaryPath, options);
            _file.Write(new byte[(File.Exists(path) ? 2 * new FileInfo(path).Length : 0) + SpareBytes]);
            _file.Flush(flushToDisk: true);
        }
        // .NET reports an exceeded file size limit as an argument error.
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            if (_file is not null) Dispose();
            throw new CliFailureException(
                $"cannot update {path}: {e.Message}\n  Your saved logins are unchanged. Free some disk space or make the directory writable, then try again.");
        }
    }

    private string TemporaryPath => _path + ".new";

    /// <summary>Writes the content and replaces the file atomically.</summary>
    internal async Task CommitAsync(byte[] content)
    {
        _file.Position = 0;
        await _file.WriteAsync(content, CancellationToken.None);
        _file.SetLength(content.Length);
        FlushAndClose();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                File.Move(TemporaryPath, _path, overwrite: true);
                return;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException && OperatingSystem.IsWindows() && attempt < MaxMoveAttempts)
            {
                // Windows cannot replace a file while another process reads it.
                await Task.Delay(MoveRetryDelay, CancellationToken.None);
            }
        }
    }

    public void Dispose()
    {
        _file.Dispose();
        File.Delete(TemporaryPath);
    }

    private void FlushAndClose()
    {
        _file.Flush(flushToDisk: true);
        _file.Dispose();
    }
}
