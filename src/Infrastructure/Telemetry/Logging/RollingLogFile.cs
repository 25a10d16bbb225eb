using System.Diagnostics.CodeAnalysis;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// A size-limited log file whose newest content is always under the same name. At the limit, it is renamed to <c>NAME.1.log</c>, the
/// previous one to <c>NAME.2.log</c>, and so on; the oldest is deleted. The file is recreated if another process deletes or renames it, and
/// appended to if it is truncated.
/// </summary>
/// <remarks>
/// Serilog.Sinks.File is not suitable: it changes the newest file's name on each roll, keeps writing to a file that log rotation renamed,
/// and pads a truncated file with NULs.
/// </remarks>
/// <param name="maxBytes">The size at which the file rolls before the next write.</param>
/// <param name="maxFileCount">The maximum number of files, including the current one.</param>
public sealed class RollingLogFile(string path, long maxBytes = 64L << 20, int maxFileCount = 5) : IDisposable
{
    private FileStream? _file;

    /// <summary>Appends complete lines to the file.</summary>
    /// <exception cref="IOException">Some or all of the lines could not be written. The next call tries again.</exception>
    public void AppendLines(ReadOnlySpan<byte> lines)
    {
        long? originalLength = null;
        try
        {
            if (_file is not null && !File.Exists(path)) CloseFile();
            _file ??= OpenForAppend();
            if (_file.Length >= maxBytes) RollFiles();
            originalLength = _file.Seek(0, SeekOrigin.End);
            _file.Write(lines);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            TruncateAndClose(originalLength);
            throw e as IOException ?? new IOException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => CloseFile();

    // Remove a partially written line, which would corrupt the next one.
    private void TruncateAndClose(long? originalLength)
    {
        try
        {
            if (originalLength is { } length) _file?.SetLength(length);
        }
        catch (IOException)
        {
            // The disk rejects even the truncation, so there is nothing more to try.
        }

        CloseFile();
    }

    [MemberNotNull(nameof(_file))]
    private void RollFiles()
    {
        CloseFile();
        for (var n = maxFileCount - 1; n > 0; n--)
            if (File.Exists(GetRolledFilePath(n - 1))) File.Move(GetRolledFilePath(n - 1), GetRolledFilePath(n), overwrite: true);
        _file = OpenForAppend();
    }

    private string GetRolledFilePath(int age) =>
        age == 0 ? path : Path.ChangeExtension(path, age.ToString(CultureInfo.InvariantCulture) + Path.GetExtension(path));

    // Unbuffered, so that each batch of lines is a single write.
    private FileStream OpenForAppend()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        return new(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
    }

    private void CloseFile()
    {
        _file?.Dispose();
        _file = null;
    }
}
