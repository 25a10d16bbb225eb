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

    private const long MaxReadableFileBytes = 1024L * 1024 * 1024;

    // Space reserved for the results of steps that have started. Each result contains at most 2 x 8 KiB of output.
    private const long ResultReserveBytes = 512 * 1024;
    private const long MinCompactionBytes = 16 * 1024 * 1024;
    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly long _maximumBytes;
    private readonly JournalState _state;
    private readonly JournalWriteQueue _queue = new();
    private readonly Thread _writer;
    private JournalFile _file;
    private long _compactionThreshold = MinCompactionBytes;

    private StepJournal(string path, JournalFile file, JournalState state, long maximumBytes)
    {
        (_path, _file, _state, _maximumBytes) = (path, file, state, maximumBytes);
        _writer = new Thread(RunWriterLoop) { IsBackground = true, Name = "cavra-journal" };
        _writer.Start();
    }

    /// <summary>Opens or creates the journal in a data folder and locks it.</summary>
    /// <exception cref="StepJournalException">Another worker holds the lock, the journal is corrupt, or the disk is full.</exception>
    internal static StepJournal Open(string folder, long maximumBytes = DefaultMaximumBytes)
    {
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        var path = Path.Combine(folder, "journal");
        try
        {
            var handle = JournalFile.OpenHandle(path);
            var state = new JournalState();
            var length = JournalReader.ReplayLines(ReadAllBytes(handle), state);
            JournalFile.SyncParentDirectory(path);
            return new StepJournal(path, JournalFile.FromHandle(handle, length, maximumBytes), state, maximumBytes);
        }
        catch (IOException error)
        {
            throw new StepJournalException($"the journal {path} cannot be opened: {error.Message}", error);
        }
    }

    /// <summary>Appends a record. The task completes when the record is durable.</summary>
    /// <param name="isAwaited">
    /// If true, the record and all earlier ones are written immediately. Otherwise it is written within a few milliseconds.
    /// </param>
    /// <exception cref="StepJournalException">The record could not be persisted and does not take effect.</exception>
    internal Task AppendRecordAsync(JournalRecord record, bool isAwaited = true)
    {
        // Apply these records before they are durable. A plan is only data, and the next assignment with the same plan may need it. A step
        // result or a release must be visible immediately, so that a late duplicate is not mistaken for new work.
        if (record is PlanRecord or EndedRecord or ReleasedRecord)
            lock (_lock)
                _state.ApplyRecord(record);
        var entry = new PendingJournalWrite(
            record, JournalLineCodec.Encode(record), isAwaited, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _queue.Enqueue(entry);
        return entry.Completion.Task;
    }

    internal JournaledStepExecution? FindStep(StepKey key)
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
    internal ImmutableArray<PlannedStep>? FindPlanSteps(string digest)
    {
        lock (_lock)
            return _state.FindPlanSteps(digest);
    }

    /// <summary>Returns the active assignments, without their steps.</summary>
    internal ImmutableArray<AssignFrame> GetActiveAssignments()
    {
        lock (_lock)
            return [.. _state.Assignments.Values];
    }

    /// <summary>Returns all step executions that the journal tracks.</summary>
    internal ImmutableArray<JournaledStepExecution> GetStepExecutions()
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

    private static ReadOnlySpan<byte> ReadAllBytes(SafeFileHandle handle)
    {
        if (RandomAccess.GetLength(handle) > MaxReadableFileBytes)
            throw new IOException($"the file is larger than {MaxReadableFileBytes} bytes, so it is not a valid worker journal");
        var content = new byte[RandomAccess.GetLength(handle)];
        var offset = 0;
        while (offset < content.Length && RandomAccess.Read(handle, content.AsSpan(offset), offset) is var count and > 0)
            offset += count;
        return content.AsSpan(0, offset);
    }

    private void RunWriterLoop()
    {
        for (var emptyBuffer = new List<PendingJournalWrite>(); _queue.DequeueAll(emptyBuffer) is { } batch; emptyBuffer = batch)
        {
            WriteBatch(batch);
            batch.Clear();
        }
    }

    private void WriteBatch(List<PendingJournalWrite> batch)
    {
        if (CommitOrGetError(batch) is not { } failure)
            return;
        // The whole batch could not be written. Write the completion records into the reserved space, and fail the others.
        foreach (var entry in batch)
            if (IsCompletionRecord(entry.Record))
                _ = CommitOrGetError([entry]) is { } retryError ? entry.Completion.TrySetException(retryError) : true;
            else
                entry.Completion.TrySetException(failure);
    }

    private StepJournalException? CommitOrGetError(List<PendingJournalWrite> batch)
    {
        try
        {
            var bytes = batch.Sum(entry => entry.Line.Length);
            var startsNewWork = batch.Any(entry => !IsCompletionRecord(entry.Record));
            _file.ReserveSpace(bytes + (startsNewWork ? ResultReserveBytes : 0));
            AppendBatchToFile(batch);
        }
        catch (StepJournalException error)
        {
            return error;
        }

        lock (_lock)
            foreach (var entry in batch)
                _state.ApplyRecord(entry.Record);
        foreach (var entry in batch)
            entry.Completion.TrySetResult();
        if (_file.Length >= _compactionThreshold)
            CompactJournal();
        return null;
    }

    private static bool IsCompletionRecord(JournalRecord record) =>
        record is EndedRecord or ReportedRecord or ReleasedRecord
        || (record is HostsRecord hostsRecord && hostsRecord.Hosts.All(host => host.State != StepState.Running));

    private void AppendBatchToFile(List<PendingJournalWrite> batch)
    {
        foreach (var entry in batch)
            JournalLineCodec.WriteLineHeader(entry.Line, _file.Length);
        _file.AppendLines(batch.ConvertAll(entry => (ReadOnlyMemory<byte>)entry.Line));
    }

    private void CompactJournal()
    {
        var newPath = _path + ".new";
        JournalFile? file = null;
        try
        {
            File.Delete(newPath);
            file = JournalFile.FromHandle(JournalFile.OpenHandle(newPath), 0, _maximumBytes);
            List<JournalRecord> records;
            lock (_lock)
                records = [.. _state.CreateSnapshot()];
            var lines = records.ConvertAll(EncodeSnapshotLine);
            file.ReserveSpace(lines.Sum(line => (long)line.Length) + ResultReserveBytes);
            file.AppendLines(lines);
            File.Move(newPath, _path, overwrite: true);
            // Switch files immediately. The old file is now unlinked, so a line written to it would be lost.
            (file, _file) = (_file, file);
            JournalFile.SyncParentDirectory(_path);
        }
        catch (Exception error)
            when (error is StepJournalException or IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            // Keep the uncompacted journal, and retry when it has doubled in size.
        }
        finally
        {
            file?.Dispose();
        }

        // Base the next threshold on the current size, so that a journal full of live records is not rewritten on every append.
        _compactionThreshold = Math.Max(MinCompactionBytes, 2 * _file.Length);
    }

    private static ReadOnlyMemory<byte> EncodeSnapshotLine(JournalRecord record)
    {
        var line = JournalLineCodec.Encode(record);
        JournalLineCodec.WriteLineHeader(line, 0);
        return line;
    }
}
