using System.IO.Pipes;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>A TCP connection forwarded from a host that the worker is logged in to, to another address.</summary>
internal sealed class SshTunnel : IProxyConnection
{
    private readonly SshMultiplexChannel _channel;
    private readonly AnonymousPipeClientStream _outbound;
    private readonly AnonymousPipeClientStream _inbound;
    private Action? _onClosed;

    private SshTunnel(SshMultiplexChannel channel, SafeFileHandle outbound, SafeFileHandle inbound)
    {
        _channel = channel;
        _outbound = new AnonymousPipeClientStream(PipeDirection.Out, FileDescriptorHelper.ToPipeHandle(outbound));
        _inbound = new AnonymousPipeClientStream(PipeDirection.In, FileDescriptorHelper.ToPipeHandle(inbound));
    }

    /// <summary>Registers a callback that runs once when the tunnel closes.</summary>
    internal void RegisterCloseCallback(Action callback) => _onClosed = callback;

    /// <summary>Opens a tunnel. Returns null if the host cannot or is not allowed to connect; the channel then holds the reason.</summary>
    internal static async Task<SshTunnel?> OpenAsync(SshMultiplexChannel channel, string address, int port, CancellationToken cancellationToken)
    {
        var (input, outbound) = FileDescriptorHelper.CreatePipe();
        var (inbound, output) = FileDescriptorHelper.CreatePipe();
        using (input)
        using (outbound)
        using (inbound)
        using (output)
            return await channel.TryStartForwardingAsync(address, port, [input, output], cancellationToken)
                ? new SshTunnel(channel, outbound, inbound)
                : null;
    }

    public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) => _inbound.ReadAsync(buffer, cancellationToken);

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) => _outbound.WriteAsync(bytes, cancellationToken);

    public void ShutdownSend() => _outbound.Dispose();

    public void Dispose()
    {
        _outbound.Dispose();
        _inbound.Dispose();
        _channel.Dispose();
        // Invoke the callback only once, because both directions may dispose the tunnel concurrently.
        Interlocked.Exchange(ref _onClosed, null)?.Invoke();
    }
}
