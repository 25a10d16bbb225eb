using Serilog.Configuration;
using Serilog.Core;
using Serilog.Events;

namespace Cavra.Actors.Telemetry.Logging.Sinks;

/// <summary>
/// Runs Serilog's file sink in the background, so that a slow disk blocks no caller. Each batch locks and reopens the file. That keeps it intact
/// when logrotate moves or truncates it, and when several processes share one settings file, as they do under <c>cavra up</c>.
/// </summary>
internal sealed class FileBatchSink(string path, Action<string> reportFailure, Action<LoggerSinkConfiguration> openFile)
    : IBatchedLogEventSink, ILoggingFailureListener
{
    private const int MaxLockAttempts = 100;
    private static readonly TimeSpan LockRetryInterval = TimeSpan.FromMilliseconds(20);
    private readonly string _directory = Path.GetDirectoryName(path)!;

    public async Task EmitBatchAsync(IReadOnlyCollection<LogEvent> batch)
    {
        try
        {
            await using var fileLock = await AcquireFileLockAsync();
            var sink = LoggerSinkConfiguration.CreateSink(openFile);
            using var closing = sink as IDisposable;
            (sink as ISetLoggingFailureListener)?.SetFailureListener(this);
            foreach (var logEvent in batch) sink.Emit(logEvent);
        }
        catch (Exception error)
        {
            reportFailure(error.Message);
            throw;
        }
    }

    public void OnLoggingFailed(
        object sender, LoggingFailureKind kind, string message, IReadOnlyCollection<LogEvent>? events, Exception? exception) =>
        reportFailure(exception?.Message ?? message);

    /// <summary>Creates the directory, and throws if this process cannot create files in it.</summary>
    internal void EnsureDirectoryIsWritable()
    {
        Directory.CreateDirectory(_directory);
        File.Create(Path.Combine(_directory, "." + Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).Dispose();
    }

    private async Task<FileStream> AcquireFileLockAsync()
    {
        Directory.CreateDirectory(_directory);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                // FileShare.None takes an exclusive flock.
                return new(Path.Combine(_directory, $".{Path.GetFileName(path)}.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            }
            catch (IOException) when (attempt < MaxLockAttempts)
            {
                await Task.Delay(LockRetryInterval);
            }
        }
    }
}
