using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>
/// Reads the standard input piped into <c>cavra do</c>. Cron jobs, CI runners and scripts often pass a pipe that is never written to, so
/// only a command that needs the input waits long for it. The caller watches <see cref="FirstRead"/> to detect late input.
/// </summary>
internal sealed class PipedInputReader
{
    /// <summary>How much is read into memory by default. The rest of a longer input is streamed.</summary>
    internal const int MaxBytes = Sessions.PipedInput.MaxTextBytes;

    private const int CloseOnExec = 0x80000;
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UnknownProducerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StallGrace = TimeSpan.FromMilliseconds(100);

    /// <summary>Applies only to a pipe that no running program writes to. A producer such as a dump can take any time.</summary>
    private static readonly TimeSpan InputTimeout = TimeSpan.FromMinutes(5);

    private readonly CliContext _context;
    private readonly Stream _stream;
    private readonly byte[] _buffer;

    private PipedInputReader(CliContext context, int maxBytes)
    {
        _buffer = GC.AllocateUninitializedArray<byte>(maxBytes + 1);
        (_context, _stream) = (context, context.OpenInput());
        FirstRead = Task.Run(async () => await _stream.ReadAsync(_buffer));
    }

    /// <summary>Completes with the number of bytes in the first read, or 0 if the input is empty.</summary>
    internal Task<int> FirstRead { get; }

    /// <summary>Starts reading standard input. Returns null if standard input is a terminal or is closed.</summary>
    internal static PipedInputReader? StartIfRedirected(CliContext context, int maxBytes = MaxBytes) =>
        context.HasPipedInput() ? new(context, maxBytes) : null;

    /// <summary>Returns whether this process inherited a standard input that is not a terminal.</summary>
    internal static bool IsStdinRedirected()
    {
        if (!Console.IsInputRedirected) return false;
        const string FdInfoPath = "/proc/self/fdinfo/0";
        if (!OperatingSystem.IsLinux() || !File.Exists(FdInfoPath)) return !OperatingSystem.IsLinux();
        // If standard input was closed, the runtime has reused descriptor 0 for an internal file, which has the close-on-exec flag set.
        var flags = File.ReadLines(FdInfoPath).FirstOrDefault(line => line.StartsWith("flags:", StringComparison.Ordinal));
        return flags is null || (Convert.ToInt32(flags["flags:".Length..].Trim(), 8) & CloseOnExec) == 0;
    }

    /// <summary>Reads all of the input. Returns null if the pipe is open but silent, and the command can run without it.</summary>
    /// <param name="getUse">Called only if the pipe is silent.</param>
    /// <param name="reportWait">Called once, before a long wait.</param>
    internal async Task<byte[]?> ReadToEndAsync(Func<InputUse> getUse, Action reportWait, CancellationToken cancellationToken) =>
        (await ReadStartAsync(getUse, reportWait, cancellationToken))?.GetAll();

    /// <summary>Like <see cref="ReadToEndAsync"/>, but leaves the rest of a long input unread.</summary>
    internal async Task<PipedData?> ReadStartAsync(Func<InputUse> getUse, Action reportWait, CancellationToken cancellationToken)
    {
        try
        {
            var hasInput = await WaitAsync(FirstRead, IdleTimeout, cancellationToken);
            if (!hasInput && !await WaitForProducerAsync(getUse(), reportWait, cancellationToken))
                return null;
            var length = await FirstRead;
            if (length > 0)
                length += await FillAsync(_buffer.AsMemory(length), cancellationToken);
            return new(_buffer[..length], length < _buffer.Length ? null : _stream);
        }
        catch (TimeoutException)
        {
            throw StdinRules.CreateNotDeliveredError(
                $"it did not end within {InputTimeout.TotalMinutes:0} minutes, and no program is writing to it", "Save it to a file first");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // nohup replaces standard input with a descriptor that cannot be read.
            if (FirstRead.IsFaulted) return PipedData.Empty;
            throw StdinRules.CreateNotDeliveredError($"the stream cannot be read ({error.Message})");
        }
    }

    private async Task<int> FillAsync(Memory<byte> rest, CancellationToken cancellationToken)
    {
        var read = _stream.ReadAtLeastAsync(rest, rest.Length, throwOnEndOfStream: false, cancellationToken).AsTask();
        while (!await WaitAsync(read, InputTimeout, cancellationToken))
            await CheckProducerAsync(read, cancellationToken);
        return await read;
    }

    private async Task<bool> WaitForProducerAsync(InputUse use, Action reportWait, CancellationToken cancellationToken)
    {
        var started = _context.Time.GetTimestamp();
        if (!ShouldWait()) return await WaitAsync(FirstRead, TimeSpan.Zero, cancellationToken);
        reportWait();
        while (!await WaitAsync(FirstRead, IdleTimeout, cancellationToken))
        {
            // A producer can write and exit between two checks.
            if (!ShouldWait()) return await WaitAsync(FirstRead, IdleTimeout, cancellationToken);
            if (_context.Time.GetElapsedTime(started) >= InputTimeout) await CheckProducerAsync(FirstRead, cancellationToken);
        }

        return true;

        bool ShouldWait() => use == InputUse.Certain
            || (use == InputUse.Possible && (_context.HasInputProducer() ?? _context.Time.GetElapsedTime(started) < UnknownProducerTimeout));
    }

    /// <exception cref="TimeoutException">The read is still waiting, although no program writes to the pipe.</exception>
    private async Task CheckProducerAsync(Task read, CancellationToken cancellationToken)
    {
        if (_context.HasInputProducer() == false && !await WaitAsync(read, IdleTimeout, cancellationToken))
            throw new TimeoutException();
    }

    private async Task<bool> WaitAsync(Task read, TimeSpan timeout, CancellationToken cancellationToken)
    {
        await Task.WhenAny(read, Task.Delay(timeout, _context.Time, cancellationToken));
        // After a stall of the machine, the timeout can expire before the read has had a chance to run.
        if (!read.IsCompleted) await Task.WhenAny(read, Task.Delay(StallGrace, cancellationToken));
        cancellationToken.ThrowIfCancellationRequested();
        return read.IsCompleted;
    }
}
