using System.IO.Pipes;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>A TCP connection forwarded from a host that the worker is logged in to, to another address.</summary>
internal sealed class Passage : IConnectionSide
{
    private readonly MultiplexChannel _channel;
    private readonly AnonymousPipeClientStream _there;
    private readonly AnonymousPipeClientStream _back;
    private Action? _ended;

    private Passage(MultiplexChannel channel, SafeFileHandle there, SafeFileHandle back)
    {
        _channel = channel;
        _there = new AnonymousPipeClientStream(PipeDirection.Out, OwnedFd.AsPipe(there));
        _back = new AnonymousPipeClientStream(PipeDirection.In, OwnedFd.AsPipe(back));
    }

    /// <summary>Registers a callback that runs once when the tunnel closes.</summary>
    internal void OnEnd(Action ended) => _ended = ended;

    /// <summary>Opens a tunnel. Returns null if the host cannot or is not allowed to connect; the channel then holds the reason.</summary>
    internal static async Task<Passage?> Open(MultiplexChannel channel, string address, int port, CancellationToken cancellationToken)
    {
        var (input, there) = OwnedFd.Pipe();
        var (back, output) = OwnedFd.Pipe();
        using (input)
        using (there)
        using (back)
        using (output)
            return await channel.Begin(address, port, [input, output], cancellationToken) ? new Passage(channel, there, back) : null;
    }

    public ValueTask<int> Receive(Memory<byte> buffer, CancellationToken cancellationToken) => _back.ReadAsync(buffer, cancellationToken);

    public ValueTask Send(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) => _there.WriteAsync(bytes, cancellationToken);

    public void EndSending() => _there.Dispose();

    public void Dispose()
    {
        _there.Dispose();
        _back.Dispose();
        _channel.Dispose();
        // Invoke the callback only once, because both directions may dispose the tunnel concurrently.
        Interlocked.Exchange(ref _ended, null)?.Invoke();
    }
}
