using System.IO.Pipes;
using System.Runtime.InteropServices;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Reads a command's standard output and standard error so that an error is delivered after the output printed before it. Two pipes do not
/// record write order, so whatever is in the output pipe when error data is read is delivered first. Each reader must fully process its
/// data before it reads again.
/// </summary>
internal sealed class OrderedPipes
{
    private readonly Lock _lock = new();
    private readonly PipeStream _output;
    private long _read;
    private long _taken;
    private bool _isOver;
    private TaskCompletionSource _progress = NewProgress();

    private OrderedPipes(PipeStream output) => _output = output;

    /// <summary>Wraps the streams so that they are read in order. Streams that are not pipes are returned unchanged.</summary>
    internal static (Stream Output, Stream Error) Of(Stream output, Stream error)
    {
        if (output is not PipeStream first || error is not PipeStream second)
            return (output, error);
        var order = new OrderedPipes(first);
        return (new Output(order, first), new Error(order, second));
    }

    private static TaskCompletionSource NewProgress() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Records how much standard output has been consumed, and wakes any error read that is waiting for it.</summary>
    private void Note(bool isOver)
    {
        TaskCompletionSource reached;
        lock (_lock)
        {
            (_taken, _isOver) = (_read, _isOver || isOver);
            (reached, _progress) = (_progress, NewProgress());
        }

        reached.TrySetResult();
    }

    private int ReadOutput(Span<byte> buffer)
    {
        lock (_lock)
        {
            var count = ReadNow(_output.SafePipeHandle, buffer);
            _read += Math.Max(count, 0);
            return count;
        }
    }

    /// <summary>Waits until all standard output written so far has been consumed.</summary>
    private async Task OutputTaken()
    {
        long printed;
        lock (_lock)
            printed = _isOver ? 0 : _read + Waiting(_output.SafePipeHandle);
        while (true)
        {
            Task progress;
            lock (_lock)
            {
                if (_isOver || _taken >= printed)
                    return;
                progress = _progress.Task;
            }

            await progress;
        }
    }

    /// <summary>Reads without blocking. Returns the byte count, -1 if no data is available, or 0 at the end of the stream.</summary>
    private static unsafe int ReadNow(SafePipeHandle pipe, Span<byte> buffer)
    {
        const int again = 11;
        const int interrupted = 4;
        fixed (byte* start = buffer)
        {
            while (true)
            {
                var count = (int)LibC.Read((int)pipe.DangerousGetHandle(), start, buffer.Length);
                if (count >= 0)
                    return count;
                var error = Marshal.GetLastPInvokeError();
                if (error != interrupted)
                    return error == again ? -1 : throw new IOException(Marshal.GetPInvokeErrorMessage(error));
            }
        }
    }

    private static unsafe int Waiting(SafePipeHandle pipe)
    {
        const uint bytesToRead = 0x541b;
        var count = 0;
        return LibC.Control((int)pipe.DangerousGetHandle(), bytesToRead, (byte*)&count) == 0 ? count : 0;
    }

    /// <summary>A pipe stream that is read in non-blocking mode.</summary>
    private abstract class Pipe : ReadOnlyStream
    {
        private readonly PipeStream _source;

        protected Pipe(PipeStream source)
        {
            const int setFlags = 4;
            _source = source;
            // Only the read end becomes non-blocking. The command's write end is unaffected.
            if (LibC.FileControl((int)source.SafePipeHandle.DangerousGetHandle(), setFlags, LibC.NonBlocking) != 0)
                throw OwnedFd.Failed("fcntl");
        }

        protected SafePipeHandle Handle => _source.SafePipeHandle;

        protected Task Readable() => Readiness.Shared.WhenAny(Handle, Handle);

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                _source.Dispose();
            base.Dispose(disposing);
        }
    }

    private sealed class Output(OrderedPipes order, PipeStream source) : Pipe(source)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            order.Note(isOver: false);
            int count;
            while ((count = order.ReadOutput(buffer.Span)) < 0)
                await Readable();
            if (count == 0)
                order.Note(isOver: true);
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            order.Note(isOver: true);
            base.Dispose(disposing);
        }
    }

    private sealed class Error(OrderedPipes order, PipeStream source) : Pipe(source)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count;
            while ((count = ReadNow(Handle, buffer.Span)) < 0)
                await Readable();
            if (count > 0)
                await order.OutputTaken();
            return count;
        }
    }
}
