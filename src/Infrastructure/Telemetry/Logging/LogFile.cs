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
/// <param name="limitBytes">The size at which the file rolls before the next write.</param>
/// <param name="kept">The maximum number of files, including the current one.</param>
public sealed class LogFile(string path, long limitBytes = 64L << 20, int kept = 5) : IDisposable
{
    private FileStream? _file;

    /// <summary>Appends complete lines to the file.</summary>
    /// <exception cref="IOException">Some or all of the lines could not be written. The next call tries again.</exception>
    public void Append(ReadOnlySpan<byte> lines)
    {
        long? end = null;
        try
        {
            if (_file is not null && !File.Exists(path)) Close();
            _file ??= Open();
            if (_file.Length >= limitBytes) Roll();
            end = _file.Seek(0, SeekOrigin.End);
            _file.Write(lines);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            TakeBack(end);
            throw e as IOException ?? new IOException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => Close();

    // Remove a partially written line, which would corrupt the next one.
    private void TakeBack(long? end)
    {
        try
        {
            if (end is { } length) _file?.SetLength(length);
        }
        catch (IOException)
        {
            // The disk rejects even the truncation, so there is nothing more to try.
        }

        Close();
    }

    [MemberNotNull(nameof(_file))]
    private void Roll()
    {
        Close();
        for (var n = kept - 1; n > 0; n--)
            if (File.Exists(Older(n - 1))) File.Move(Older(n - 1), Older(n), overwrite: true);
        _file = Open();
    }

    private string Older(int age) =>
        age == 0 ? path : Path.ChangeExtension(path, age.ToString(CultureInfo.InvariantCulture) + Path.GetExtension(path));

    // Unbuffered, so that each batch of lines is a single write.
    private FileStream Open()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        return new(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
    }

    private void Close()
    {
        _file?.Dispose();
        _file = null;
    }
}
