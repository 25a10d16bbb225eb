using System.Buffers;
using Serilog.Events;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// Writes the lines of a log, many at a time and on a thread of its own: no caller waits for a disk or for the reader of standard output. A line is
/// written at most 10 ms after it was made. When the target does not keep up, lines are dropped, and a line says how many.
/// </summary>
public sealed class LineSink : IDisposable
{
    /// <summary>Bytes that may wait to be written.</summary>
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

    /// <param name="write">Writes whole lines; called by one thread. What it cannot write, an <see cref="IOException"/>, counts as dropped.</param>
    /// <param name="target">Closed behind the last line.</param>
    public LineSink(Action<ReadOnlySpan<byte>> write, IDisposable target)
    {
        (_write, _target) = (write, target);
        _writer = new Thread(Write) { IsBackground = true, Name = "cavra-log" };
        _writer.Start();
        // What a dying process said last matters most.
        AppDomain.CurrentDomain.UnhandledException += Close;
        AppDomain.CurrentDomain.ProcessExit += Close;
    }

    /// <summary>Into a file of that name, see <see cref="LogFile"/>.</summary>
    public static LineSink ToFile(string path)
    {
        var file = new LogFile(path);
        return new(file.Append, file);
    }

    /// <summary>For containers and service managers, which collect it.</summary>
    public static LineSink ToStandardOutput()
    {
        var output = Console.OpenStandardOutput();
        return new(output.Write, output);
    }

    /// <summary>Takes a line with its line feed.</summary>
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

    /// <summary>Writes what waits, for at most two seconds.</summary>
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

            // What one burst needed is not kept for ever.
            if (_taken.Capacity > LargestKept) _taken = new(Usual);
            else _taken.ResetWrittenCount();
        }

        // Closed by the thread that writes: closed by another one during a write that takes long, it would throw here and end the process.
        _target.Dispose();
    }

    private bool Take()
    {
        long dropped;
        lock (_gate)
        {
            // The first line after a pause is written at once; those right after it wait for company.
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
