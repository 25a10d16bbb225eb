using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Reads bwrap's status output, which has one JSON object per line: first the child's PID and finally the exit code.</summary>
internal sealed class SandboxStatusReader : IDisposable
{
    // bwrap writes about 200 bytes, so anything beyond this limit did not come from bwrap.
    private const int MaxStatusBytes = 8 * 1024;
    private readonly AnonymousPipeClientStream _pipe;
    private readonly byte[] _buffer = new byte[MaxStatusBytes];
    private int _start;
    private int _end;

    internal SandboxStatusReader(SafeFileHandle read)
    {
        _pipe = new AnonymousPipeClientStream(PipeDirection.In, new SafePipeHandle(read.DangerousGetHandle(), ownsHandle: true));
        read.SetHandleAsInvalid();
    }

    /// <summary>Reads the PID of the sandbox's first process. Returns null if bwrap failed before creating it.</summary>
    internal Task<int?> ReadChildPidAsync(CancellationToken cancellationToken) => ReadInt32PropertyAsync("child-pid", cancellationToken);

    /// <summary>
    /// Reads the command's exit code, which is 128 plus the signal number if a signal terminated it. Returns null if the command never
    /// started or bwrap was killed.
    /// </summary>
    internal Task<int?> ReadExitCodeAsync(CancellationToken cancellationToken) => ReadInt32PropertyAsync("exit-code", cancellationToken);

    public void Dispose() => _pipe.Dispose();

    private async Task<int?> ReadInt32PropertyAsync(string property, CancellationToken cancellationToken)
    {
        while (await ReadLineAsync(cancellationToken) is { } line)
        {
            using var json = JsonDocument.Parse(line);
            if (json.RootElement.TryGetProperty(property, out var value))
                return value.GetInt32();
        }

        return null;
    }

    private async Task<ReadOnlyMemory<byte>?> ReadLineAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var length = _buffer.AsSpan(_start, _end - _start).IndexOf((byte)'\n');
            if (length >= 0)
            {
                var line = _buffer.AsMemory(_start, length);
                _start += length + 1;
                return line;
            }

            if (_end == _buffer.Length)
                return null;
            var read = await _pipe.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
            if (read == 0)
                return null;
            _end += read;
        }
    }
}
