using System.Buffers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>
/// The worker's write-ahead log of assignments, step starts and results. A record is durable when its task completes. Records queued
/// together share one write and one <c>fdatasync</c>.
/// </summary>
internal sealed class StepJournal : IDisposable
{
    internal const long DefaultMaximumBytes = 256L * 1024 * 1024;

    private const long LargestFileBytes = 1024L * 1024 * 1024;

    // Space reserved for the results of steps that have started. Each result contains at most 2 x 8 KiB of output.
    private const long ReserveBytes = 512 * 1024;
    private const long CompactBytes = 16 * 1024 * 1024;
    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly long _maximumBytes;
    private readonly JournalState _state;
    private readonly JournalQueue _queue = new();
    private readonly Thread _writer;
    private JournalFile _file;
    private long _compactAt = CompactBytes;

    private StepJournal(string path, JournalFile file, JournalState state, long maximumBytes)
    {
        (_path, _file, _state, _maximumBytes) = (path, file, state, maximumBytes);
        _writer = new Thread(Write) { IsBackground = true, Name = "cavra-journal" };
        _writer.Start();
    }

    /// <summary>Opens or creates the journal in a data folder and locks it.</summary>
    /// <exception cref="JournalException">Another worker holds the lock, the journal is corrupt, or the disk is full.</exception>
    internal static StepJournal Open(string folder, long maximumBytes = DefaultMaximumBytes)
    {
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var path = Path.Combine(folder, "journal");
        try
        {
            var handle = JournalFile.OpenHandle(path);
            var state = new JournalState();
            var length = JournalReader.Read(ReadAll(handle), state);
            JournalFile.MakeNameDurable(path);
            return new StepJournal(path, JournalFile.Take(handle, length, maximumBytes), state, maximumBytes);
        }
        catch (IOException error)
        {
            throw new JournalException($"the journal {path} cannot be opened: {error.Message}", error);
        }
    }

    /// <summary>Appends a record. The task completes when the record is durable.</summary>
    /// <param name="isAwaited">
    /// If true, the record and all earlier ones are written immediately. Otherwise it is written within a few milliseconds.
    /// </param>
    /// <exception cref="JournalException">The record could not be persisted and does not take effect.</exception>
    internal Task Append(JournalRecord record, bool isAwaited = true)
    {
        // Apply these records before they are durable. A plan is only data, and the next assignment with the same plan may need it. A step
        // result or a release must be visible immediately, so that a late duplicate is not mistaken for new work.
        if (record is PlanRecord or EndedRecord or ReleasedRecord)
            lock (_lock)
                _state.Apply(record);
        var entry = new JournalEntry(record, JournalLine.Encode(record), isAwaited, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _queue.Add(entry);
        return entry.Done.Task;
    }

    internal JournalStep? Find(StepKey key)
    {
        lock (_lock)
            return _state.Steps.GetValueOrDefault(key);
    }

    internal bool IsReleased(AssignmentId assignment)
    {
        lock (_lock)
            return _state.IsReleased(assignment);
    }

    /// <summary>Returns the steps of a cached plan, or null if this worker does not have it.</summary>
    internal ImmutableArray<PlannedStep>? Plan(string digest)
    {
        lock (_lock)
            return _state.Plan(digest);
    }

    /// <summary>Returns the active assignments, without their steps.</summary>
    internal ImmutableArray<AssignFrame> Assignments()
    {
        lock (_lock)
            return [.. _state.Assignments.Values];
    }

    /// <summary>Returns all step executions that the journal tracks.</summary>
    internal ImmutableArray<JournalStep> Steps()
    {
        lock (_lock)
            return [.. _state.Steps.Values];
    }

    /// <summary>Writes the queued records and closes the file.</summary>
    public void Dispose()
    {
        _queue.Close();
        _writer.Join();
        _file.Dispose();
    }

    private static ReadOnlySpan<byte> ReadAll(SafeFileHandle handle)
    {
        if (RandomAccess.GetLength(handle) > LargestFileBytes)
            throw new IOException($"the file is larger than {LargestFileBytes} bytes, so it is not a valid worker journal");
        var content = new byte[RandomAccess.GetLength(handle)];
        var read = 0;
        while (read < content.Length && RandomAccess.Read(handle, content.AsSpan(read), read) is var more and > 0)
            read += more;
        return content.AsSpan(0, read);
    }

    private void Write()
    {
        for (var emptied = new List<JournalEntry>(); _queue.Take(emptied) is { } batch; emptied = batch)
        {
            WriteBatch(batch);
            batch.Clear();
        }
    }

    private void WriteBatch(List<JournalEntry> batch)
    {
        if (TryWrite(batch) is not { } failure)
            return;
        // The whole batch could not be written. Write the completion records into the reserved space, and fail the others.
        foreach (var entry in batch)
            if (IsOfAnEnd(entry.Record))
                _ = TryWrite([entry]) is { } still ? entry.Done.TrySetException(still) : true;
            else
                entry.Done.TrySetException(failure);
    }

    private JournalException? TryWrite(List<JournalEntry> batch)
    {
        try
        {
            var bytes = batch.Sum(entry => entry.Line.Length);
            var starts = batch.Any(entry => !IsOfAnEnd(entry.Record));
            _file.Reserve(bytes + (starts ? ReserveBytes : 0));
            Put(batch, bytes);
        }
        catch (JournalException error)
        {
            return error;
        }

        lock (_lock)
            foreach (var entry in batch)
                _state.Apply(entry.Record);
        foreach (var entry in batch)
            entry.Done.TrySetResult();
        if (_file.Length >= _compactAt)
            Compact();
        return null;
    }

    private static bool IsOfAnEnd(JournalRecord record) =>
        record is EndedRecord or ReportedRecord or ReleasedRecord
        || (record is HostsRecord told && told.Hosts.All(host => host.State != StepState.Running));

    private void Put(List<JournalEntry> batch, int bytes)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(bytes);
        try
        {
            var at = 0;
            foreach (var entry in batch)
            {
                JournalLine.Seal(entry.Line, _file.Length);
                entry.Line.CopyTo(buffer, at);
                at += entry.Line.Length;
            }

            _file.Append(buffer.AsSpan(0, at));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private void Compact()
    {
        var fresh = _path + ".new";
        JournalFile? file = null;
        try
        {
            File.Delete(fresh);
            file = JournalFile.Take(JournalFile.OpenHandle(fresh), 0, _maximumBytes);
            var content = new MemoryStream();
            lock (_lock)
                foreach (var record in _state.Snapshot())
                    WriteLine(content, record);
            file.Reserve(content.Length + ReserveBytes);
            file.Append(content.GetBuffer().AsSpan(0, (int)content.Length));
            File.Move(fresh, _path, overwrite: true);
            // Switch files immediately. The old file is now unlinked, so a line written to it would be lost.
            (file, _file) = (_file, file);
            JournalFile.MakeNameDurable(_path);
        }
        catch (Exception error) when (error is JournalException or IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            // Keep the uncompacted journal, and retry when it has doubled in size.
        }
        finally
        {
            file?.Dispose();
        }

        // Base the next threshold on the current size, so that a journal full of live records is not rewritten on every append.
        _compactAt = Math.Max(CompactBytes, 2 * _file.Length);
    }

    private static void WriteLine(MemoryStream content, JournalRecord record)
    {
        var line = JournalLine.Encode(record);
        JournalLine.Seal(line, 0);
        content.Write(line);
    }
}
