using System.ComponentModel;
using System.Runtime.InteropServices;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>
/// The journal's file on disk. Space is preallocated so that the result of a started step can always be written, even if the disk fills up.
/// Zero bytes after the last line are free space.
/// </summary>
internal sealed class JournalFile : IDisposable
{
    private const long GrowBytes = 2 * 1024 * 1024;
    private static readonly ReadOnlyMemory<byte> Zeros = new byte[64 * 1024];
    private readonly SafeFileHandle _handle;
    private readonly long _maximumBytes;
    private long _allocatedBytes;
    private long _zeroedUntil;

    private JournalFile(SafeFileHandle handle, long length, long maximumBytes) =>
        (_handle, Length, _allocatedBytes, _maximumBytes) = (handle, length, RandomAccess.GetLength(handle), maximumBytes);

    /// <summary>The total size of the complete lines, in bytes.</summary>
    internal long Length { get; private set; }

    /// <summary>The preallocated space after the last line, in bytes.</summary>
    internal long ReservedBytes => _allocatedBytes - Length;

    internal static SafeFileHandle OpenHandle(string path) =>
        // `FileShare.None` takes an advisory lock, which stops a second worker on this folder from running the same steps.
        RestrictToOwner(File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));

    // The journal contains commands and output tails, so only its owner may read it.
    private static SafeFileHandle RestrictToOwner(SafeFileHandle handle)
    {
        File.SetUnixFileMode(handle, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return handle;
    }

    /// <summary>Wraps an open handle and truncates the file after its last complete line.</summary>
    /// <param name="length">The offset at which the last complete line ends.</param>
    internal static JournalFile FromHandle(SafeFileHandle handle, long length, long maximumBytes)
    {
        // Truncate any torn line or old preallocated space, so that stale bytes can never be mistaken for a line.
        if (RandomAccess.GetLength(handle) > length)
            RandomAccess.SetLength(handle, length);
        return new JournalFile(handle, length, maximumBytes);
    }

    /// <summary>Preallocates at least the given number of bytes, or throws if that is not possible.</summary>
    internal void ReserveSpace(long bytes)
    {
        if (ReservedBytes >= bytes)
            return;
        // If growing by a full increment fails on a nearly full disk, try the exact size.
        if (GrowOrGetError(Length + Math.Max(bytes, GrowBytes)) is not null && GrowOrGetError(Length + bytes) is { } reason)
            throw new StepJournalException(reason);
    }

    private string? GrowOrGetError(long targetLength)
    {
        if (targetLength > _maximumBytes)
            return $"the journal has reached its limit of {_maximumBytes} bytes";
        var error = LibC.AllocateFileSpace((int)_handle.DangerousGetHandle(), _allocatedBytes, targetLength - _allocatedBytes);
        if (error != 0)
            return $"not enough disk space for the journal: {Marshal.GetPInvokeErrorMessage(error)}";
        _allocatedBytes = targetLength;
        return null;
    }

    /// <summary>Appends complete lines and flushes them to disk.</summary>
    internal void AppendLines(IReadOnlyList<ReadOnlyMemory<byte>> lines)
    {
        var end = Length + lines.Sum(line => (long)line.Length);
        try
        {
            RandomAccess.Write(_handle, lines, Length);
            WriteZerosAhead(end);
            SyncToDisk(_handle);
        }
        catch (Exception error) when (error is IOException or Win32Exception)
        {
            TruncateFailedWrite();
            throw new StepJournalException($"the journal cannot be written: {error.Message}", error);
        }

        Length = end;
        _allocatedBytes = Math.Max(_allocatedBytes, Length);
    }

    /// <summary>The first write to a preallocated block also syncs file system metadata, so pay that cost once for many blocks.</summary>
    private void WriteZerosAhead(long offset)
    {
        if (offset < _zeroedUntil || offset + Zeros.Length > _allocatedBytes)
            return;
        RandomAccess.Write(_handle, Zeros.Span, offset);
        _zeroedUntil = offset + Zeros.Length;
    }

    /// <summary>
    /// Truncates a failed write so that it is not read back as committed. If truncation fails too, the next line overwrites the data or it
    /// is treated as a torn write.
    /// </summary>
    private void TruncateFailedWrite()
    {
        try
        {
            RandomAccess.SetLength(_handle, Length);
            _allocatedBytes = Length;
        }
        catch (IOException)
        {
            _allocatedBytes = RandomAccess.GetLength(_handle);
        }
    }

    /// <summary>Syncs the parent directory so that a new or renamed file survives a machine crash.</summary>
    internal static void SyncParentDirectory(string path)
    {
        using var folder = FileDescriptorHelper.OpenFile(Path.GetDirectoryName(path)!, 0);
        SyncToDisk(folder);
    }

    public void Dispose() => _handle.Dispose();

    private static void SyncToDisk(SafeFileHandle handle)
    {
        if (LibC.FileDataSync((int)handle.DangerousGetHandle()) != 0)
            throw FileDescriptorHelper.CreateErrnoException("fdatasync");
    }
}
