using System.Diagnostics.CodeAnalysis;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// A log file that is always the newest one under its name. At its limit it becomes <c>NAME.1.log</c>, the one before that <c>NAME.2.log</c>, and so
/// on; the oldest is deleted. One that was deleted or renamed by others is begun anew, one that was cut short is gone on with.
/// </summary>
/// <remarks>
/// Not Serilog.Sinks.File: its newest file has another name after each limit, it writes on into a file that log rotation renamed, and it fills one
/// that was cut short with NULs.
/// </remarks>
/// <param name="path">Where it is; its folder exists.</param>
/// <param name="limitBytes">No line is begun after this.</param>
/// <param name="kept">How many files there are at most, this one among them.</param>
public sealed class LogFile(string path, long limitBytes = 64L << 20, int kept = 5) : IDisposable
{
    private FileStream? _file;

    /// <summary>Appends whole lines.</summary>
    /// <exception cref="IOException">They could not be written, or not all of them; the next ones are tried anew.</exception>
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

    // Half a line would spoil the next one.
    private void TakeBack(long? end)
    {
        try
        {
            if (end is { } length) _file?.SetLength(length);
        }
        catch (IOException)
        {
            // The disk takes nothing at all.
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

    // Unbuffered: a batch of lines is one write.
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
