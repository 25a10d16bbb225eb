using System.Buffers;
using Serilog.Events;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// Writes log lines in batches on a dedicated thread, so that callers never block on a disk or on standard output. Lines are flushed within
/// 50 ms. If the destination cannot keep up, lines are dropped and a warning reports how many.
/// </summary>
public sealed class BufferedLogLineSink : IDisposable
{
    /// <summary>The maximum number of bytes that can be queued for writing.</summary>
    public const int MaxBufferedBytes = 16 * 1024 * 1024;

    private const int InitialBufferSize = 64 * 1024;
    private const int MaxRetainedBufferSize = 1024 * 1024;
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);
    private readonly object _lock = new();
    private readonly Action<ReadOnlySpan<byte>> _write;
    private readonly IDisposable _destination;
    private readonly Thread _writerThread;
    private ArrayBufferWriter<byte> _pending = new(InitialBufferSize);
    private ArrayBufferWriter<byte> _batch = new(InitialBufferSize);
    private long _droppedLines;
    private bool _isIdle;
    private bool _isClosing;

    /// <summary>Creates the sink and starts its writer thread.</summary>
    /// <param name="write">
    /// Writes complete lines, always from the same thread. If it throws <see cref="IOException"/>, the lines are reported as dropped.
    /// </param>
    /// <param name="destination">Disposed after the last line is written.</param>
    public BufferedLogLineSink(Action<ReadOnlySpan<byte>> write, IDisposable destination)
    {
        (_write, _destination) = (write, destination);
        _writerThread = new Thread(RunWriterLoop) { IsBackground = true, Name = "cavra-log" };
        _writerThread.Start();
        // Flush on crash and exit, because the last lines of a failing process are the most important.
        AppDomain.CurrentDomain.UnhandledException += FlushAndClose;
        AppDomain.CurrentDomain.ProcessExit += FlushAndClose;
    }

    /// <summary>Creates a sink that writes to a rolling <see cref="RollingLogFile"/>.</summary>
    public static BufferedLogLineSink ForFile(string path)
    {
        var file = new RollingLogFile(path);
        return new(file.AppendLines, file);
    }

    /// <summary>Creates a sink that writes to standard output, for containers and service managers that collect it.</summary>
    public static BufferedLogLineSink ForStandardOutput()
    {
        var output = Console.OpenStandardOutput();
        return new(output.Write, output);
    }

    /// <summary>Queues a line, which must include its line feed.</summary>
    public void EnqueueLine(ReadOnlySpan<byte> line)
    {
        lock (_lock)
        {
            if (_isClosing || _pending.WrittenCount + line.Length > MaxBufferedBytes)
            {
                _droppedLines++;
                return;
            }

            _pending.Write(line);
            if (_isIdle) Monitor.Pulse(_lock);
            _isIdle = false;
        }
    }

    /// <summary>Flushes the queued lines, waiting at most two seconds.</summary>
    public void Dispose()
    {
        AppDomain.CurrentDomain.UnhandledException -= FlushAndClose;
        AppDomain.CurrentDomain.ProcessExit -= FlushAndClose;
        FlushAndClose(null, EventArgs.Empty);
    }

    private void FlushAndClose(object? sender, EventArgs e)
    {
        lock (_lock)
        {
            _isClosing = true;
            Monitor.Pulse(_lock);
        }

        _writerThread.Join(ShutdownTimeout);
    }

    private void RunWriterLoop()
    {
        while (WaitForNextBatch())
        {
            try
            {
                _write(_batch.WrittenSpan);
            }
            catch (IOException)
            {
                lock (_lock) _droppedLines += _batch.WrittenSpan.Count((byte)'\n');
            }

            // Release a buffer that grew during a burst.
            if (_batch.Capacity > MaxRetainedBufferSize) _batch = new(InitialBufferSize);
            else _batch.ResetWrittenCount();
        }

        // Dispose on the writer thread. If another thread disposed the destination during a slow write, the write would throw here and
        // crash the process.
        _destination.Dispose();
    }

    private bool WaitForNextBatch()
    {
        long dropped;
        lock (_lock)
        {
            // The first line after an idle period is written immediately. Lines that follow it are batched.
            if (!_isClosing) Monitor.Wait(_lock, BatchDelay);
            while (_pending.WrittenCount == 0 && !_isClosing)
            {
                _isIdle = true;
                Monitor.Wait(_lock);
            }

            _isIdle = false;
            if (_pending.WrittenCount == 0) return false;
            (_pending, _batch) = (_batch, _pending);
            (dropped, _droppedLines) = (_droppedLines, 0);
        }

        if (dropped == 0) return true;
        var record = new RedactedLogRecord(
            DateTimeOffset.UtcNow, LogEventLevel.Warning, $"{dropped} log lines were dropped because the log destination was too slow");
        record.AddField("count", dropped);
        _batch.Write(JsonLinesFormatter.FormatRecord(record));
        return true;
    }
}
