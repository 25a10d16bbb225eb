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
internal sealed class OutputPipeSequencer
{
    private readonly Lock _lock = new();
    private readonly PipeStream _output;
    private long _bytesRead;
    private long _bytesConsumed;
    private bool _isOutputClosed;
    private TaskCompletionSource _progress = CreateProgressSignal();

    private OutputPipeSequencer(PipeStream output) => _output = output;

    /// <summary>Wraps the streams so that they are read in order. Streams that are not pipes are returned unchanged.</summary>
    internal static (Stream Output, Stream Error) WrapStreams(Stream output, Stream error)
    {
        if (output is not PipeStream outputPipe || error is not PipeStream errorPipe)
            return (output, error);
        var sequencer = new OutputPipeSequencer(outputPipe);
        return (new SequencedStdoutStream(sequencer, outputPipe), new SequencedStderrStream(sequencer, errorPipe));
    }

    private static TaskCompletionSource CreateProgressSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Records how much standard output has been consumed, and wakes any error read that is waiting for it.</summary>
    private void MarkOutputConsumed(bool isClosed)
    {
        TaskCompletionSource signal;
        lock (_lock)
        {
            (_bytesConsumed, _isOutputClosed) = (_bytesRead, _isOutputClosed || isClosed);
            (signal, _progress) = (_progress, CreateProgressSignal());
        }

        signal.TrySetResult();
    }

    private int ReadOutput(Span<byte> buffer)
    {
        lock (_lock)
        {
            var count = ReadNonBlocking(_output.SafePipeHandle, buffer);
            _bytesRead += Math.Max(count, 0);
            return count;
        }
    }

    /// <summary>Waits until all standard output written so far has been consumed.</summary>
    private async Task WaitForOutputConsumedAsync()
    {
        long bytesWritten;
        lock (_lock)
            bytesWritten = _isOutputClosed ? 0 : _bytesRead + GetAvailableByteCount(_output.SafePipeHandle);
        while (true)
        {
            Task progress;
            lock (_lock)
            {
                if (_isOutputClosed || _bytesConsumed >= bytesWritten)
                    return;
                progress = _progress.Task;
            }

            await progress;
        }
    }

    /// <summary>Reads without blocking. Returns the byte count, -1 if no data is available, or 0 at the end of the stream.</summary>
    private static unsafe int ReadNonBlocking(SafePipeHandle pipe, Span<byte> buffer)
    {
        const int wouldBlock = 11;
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
                    return error == wouldBlock ? -1 : throw new IOException(Marshal.GetPInvokeErrorMessage(error));
            }
        }
    }

    private static unsafe int GetAvailableByteCount(SafePipeHandle pipe)
    {
        const uint bytesToRead = 0x541b;
        var count = 0;
        return LibC.Ioctl((int)pipe.DangerousGetHandle(), bytesToRead, (byte*)&count) == 0 ? count : 0;
    }

    /// <summary>A pipe stream that is read in non-blocking mode.</summary>
    private abstract class NonBlockingPipeStream : AsyncReadOnlyStream
    {
        private readonly PipeStream _source;

        protected NonBlockingPipeStream(PipeStream source)
        {
            const int setFlags = 4;
            _source = source;
            // Only the read end becomes non-blocking. The command's write end is unaffected.
            if (LibC.Fcntl((int)source.SafePipeHandle.DangerousGetHandle(), setFlags, LibC.NonBlocking) != 0)
                throw FileDescriptorHelper.CreateErrnoException("fcntl");
        }

        protected SafePipeHandle Handle => _source.SafePipeHandle;

        protected Task WaitUntilReadableAsync() => DescriptorPoller.Shared.WaitUntilEitherReadableAsync(Handle, Handle);

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                _source.Dispose();
            base.Dispose(disposing);
        }
    }

    private sealed class SequencedStdoutStream(OutputPipeSequencer sequencer, PipeStream source) : NonBlockingPipeStream(source)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            sequencer.MarkOutputConsumed(isClosed: false);
            int count;
            while ((count = sequencer.ReadOutput(buffer.Span)) < 0)
                await WaitUntilReadableAsync();
            if (count == 0)
                sequencer.MarkOutputConsumed(isClosed: true);
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            sequencer.MarkOutputConsumed(isClosed: true);
            base.Dispose(disposing);
        }
    }

    private sealed class SequencedStderrStream(OutputPipeSequencer sequencer, PipeStream source) : NonBlockingPipeStream(source)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count;
            while ((count = ReadNonBlocking(Handle, buffer.Span)) < 0)
                await WaitUntilReadableAsync();
            if (count > 0)
                await sequencer.WaitForOutputConsumedAsync();
            return count;
        }
    }
}
