using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Copying;

/// <summary>The local file of a download. It appears or changes only when the content is complete.</summary>
internal sealed class LocalDestination
{
    /// <summary>The mode with which most programs create a file, before the umask applies.</summary>
    internal const UnixFileMode UsualMode = (UnixFileMode)0b110_110_110;

    /// <summary>Checks that the file can be written, so that no approval is spent otherwise.</summary>
    /// <param name="path">A file, or a directory in which the file keeps its remote name.</param>
    internal LocalDestination(string path, string remotePath)
    {
        if (Directory.Exists(path) || Path.EndsInDirectorySeparator(path))
            path = Path.Join(path, Path.GetFileName(remotePath));
        try
        {
            var file = new FileInfo(path);
            FullPath = file.LinkTarget is null ? file.FullName : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
            // Root could replace /dev/null.
            if (Directory.Exists(FullPath) || Path.GetDirectoryName(FullPath) == "/dev")
                throw new IOException("it is not a regular file.");
            if (File.Exists(FullPath))
                CheckExistingFile();
            File.Create(CreateTemporaryPath(), 1, FileOptions.DeleteOnClose).Dispose();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw CreateWriteError(path, error);
        }
    }

    internal string FullPath { get; }

    /// <summary>An existing file keeps its mode.</summary>
    /// <param name="newMode">The mode of a new file before the umask applies. Null makes it private, because its secrets are not masked.</param>
    internal async Task ReplaceAsync(Func<Stream, Task> write, UnixFileMode? newMode)
    {
        var temporary = CreateTemporaryPath();
        var options = PrivateFile.CreateOptions(FileMode.CreateNew, FileAccess.Write);
        if (!OperatingSystem.IsWindows() && newMode is not null && !File.Exists(FullPath))
            options.UnixCreateMode = newMode;
        try
        {
            await using (var file = new FileStream(temporary, options))
                await write(file);
            if (!OperatingSystem.IsWindows() && File.Exists(FullPath))
                File.SetUnixFileMode(temporary, File.GetUnixFileMode(FullPath) & ~(UnixFileMode.SetUser | UnixFileMode.SetGroup));
            File.Move(temporary, FullPath, overwrite: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw CreateWriteError(FullPath, error);
        }
        finally
        {
            if (File.Exists(temporary))
                File.Delete(temporary);
        }
    }

    private static CliFailureException CreateWriteError(string path, Exception error) =>
        new($"cannot write {path}: {(error is DirectoryNotFoundException ? "its directory does not exist." : error.Message)}");

    private void CheckExistingFile()
    {
        using var file = new FileStream(FullPath, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        if (!file.CanSeek)
            throw new IOException("it is not a regular file.");
    }

    private string CreateTemporaryPath() => Path.Join(Path.GetDirectoryName(FullPath), $".cavra-download.{Guid.NewGuid():N}");
}
