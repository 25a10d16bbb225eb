using System.Buffers;
using Serilog.Events;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// Writes log lines in batches on a dedicated thread, so that callers never block on a disk or on standard output. Lines are flushed within
/// 10 ms. If the destination cannot keep up, lines are dropped and a warning reports how many.
/// </summary>
public sealed class LineSink : IDisposable
{
    /// <summary>The maximum number of bytes that can be queued for writing.</summary>
    public const int MostWaiting = 16 * 1024 * 1024;

    private const int Usual = 64 * 1024;
    private const int LargestKept = 1024 * 1024;
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LastWait = TimeSpan.FromSeconds(2);
    private readonly object _gate = new();
    private readonly Action<ReadOnlySpan<byte>> _write;
    private readonly IDisposable _target;
    private readonly Thread _writer;
    private ArrayBufferWriter<byte> _waiting = new(Usual);
    private ArrayBufferWriter<byte> _taken = new(Usual);
    private long _dropped;
    private bool _isIdle;
    private bool _isClosing;

    /// <summary>Creates the sink and starts its writer thread.</summary>
    /// <param name="write">
    /// Writes complete lines, always from the same thread. If it throws <see cref="IOException"/>, the lines are reported as dropped.
    /// </param>
    /// <param name="target">Disposed after the last line is written.</param>
    public LineSink(Action<ReadOnlySpan<byte>> write, IDisposable target)
    {
        (_write, _target) = (write, target);
        _writer = new Thread(Write) { IsBackground = true, Name = "cavra-log" };
        _writer.Start();
        // Flush on crash and exit, because the last lines of a failing process are the most important.
        AppDomain.CurrentDomain.UnhandledException += Close;
        AppDomain.CurrentDomain.ProcessExit += Close;
    }

    /// <summary>Creates a sink that writes to a rolling <see cref="LogFile"/>.</summary>
    public static LineSink ToFile(string path)
    {
        var file = new LogFile(path);
        return new(file.Append, file);
    }

    /// <summary>Creates a sink that writes to standard output, for containers and service managers that collect it.</summary>
    public static LineSink ToStandardOutput()
    {
        var output = Console.OpenStandardOutput();
        return new(output.Write, output);
    }

    /// <summary>Queues a line, which must include its line feed.</summary>
    public void Add(ReadOnlySpan<byte> line)
    {
        lock (_gate)
        {
            if (_isClosing || _waiting.WrittenCount + line.Length > MostWaiting)
            {
                _dropped++;
                return;
            }

            _waiting.Write(line);
            if (_isIdle) Monitor.Pulse(_gate);
            _isIdle = false;
        }
    }

    /// <summary>Flushes the queued lines, waiting at most two seconds.</summary>
    public void Dispose()
    {
        AppDomain.CurrentDomain.UnhandledException -= Close;
        AppDomain.CurrentDomain.ProcessExit -= Close;
        Close(null, EventArgs.Empty);
    }

    private void Close(object? sender, EventArgs e)
    {
        lock (_gate)
        {
            _isClosing = true;
            Monitor.Pulse(_gate);
        }

        _writer.Join(LastWait);
    }

    private void Write()
    {
        while (Take())
        {
            try
            {
                _write(_taken.WrittenSpan);
            }
            catch (IOException)
            {
                lock (_gate) _dropped += _taken.WrittenSpan.Count((byte)'\n');
            }

            // Release a buffer that grew during a burst.
            if (_taken.Capacity > LargestKept) _taken = new(Usual);
            else _taken.ResetWrittenCount();
        }

        // Dispose on the writer thread. If another thread disposed the destination during a slow write, the write would throw here and
        // crash the process.
        _target.Dispose();
    }

    private bool Take()
    {
        long dropped;
        lock (_gate)
        {
            // The first line after an idle period is written immediately. Lines that follow it are batched.
            if (!_isClosing) Monitor.Wait(_gate, Patience);
            while (_waiting.WrittenCount == 0 && !_isClosing)
            {
                _isIdle = true;
                Monitor.Wait(_gate);
            }

            _isIdle = false;
            if (_waiting.WrittenCount == 0) return false;
            (_waiting, _taken) = (_taken, _waiting);
            (dropped, _dropped) = (_dropped, 0);
        }

        if (dropped == 0) return true;
        var record = new LogRecord(
            DateTimeOffset.UtcNow, LogEventLevel.Warning, $"{dropped} log lines were dropped because the log destination was too slow");
        record.Add("count", dropped);
        _taken.Write(JsonLines.Format(record));
        return true;
    }
}
