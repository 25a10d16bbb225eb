using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Testing.Postgres;

/// <summary>Forwards unencrypted connections to PostgreSQL on loopback, and can cut one at its <c>COMMIT</c>.</summary>
public sealed class CommitCuttingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly int _serverPort;
    private Cut? _nextCut;
    private int _roundTrips;

    public CommitCuttingProxy(int serverPort)
    {
        _serverPort = serverPort;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>How often the server has reported that it is ready for the next query.</summary>
    public int RoundTrips => _roundTrips;

    /// <summary>Drops the next <c>COMMIT</c>, or else its reply, runs the fault, and closes the connection. Completes when it has.</summary>
    public Task CutNextCommitAsync(bool isDelivered, Func<Task> fault)
    {
        var cut = _nextCut = new(isDelivered, fault, new(TaskCreationOptions.RunContinuationsAsynchronously));
        return cut.Started.Task.Unwrap().WaitAsync(TimeSpan.FromMinutes(2));
    }

    public void Dispose() => _listener.Dispose();

    private async Task CopyUntilAsync(TcpClient from, TcpClient to, Func<bool> shouldStopAtCommit)
    {
        var buffer = new byte[65536];
        while (await from.GetStream().ReadAsync(buffer) is > 0 and var count)
        {
            if (buffer.AsSpan(0, count).IndexOf("COMMIT\0"u8) >= 0 && shouldStopAtCommit())
                return;
            Interlocked.Add(ref _roundTrips, buffer.AsSpan(0, count).Count("Z\0\0\0\x05"u8));
            await to.GetStream().WriteAsync(buffer.AsMemory(0, count));
        }
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task ForwardAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var server = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await server.ConnectAsync(IPAddress.Loopback, _serverPort);
        Cut? cut = null;
        await Task.WhenAny(
            CopyUntilAsync(client, server, () => (cut = Interlocked.Exchange(ref _nextCut, null)) is { IsDelivered: false }),
            CopyUntilAsync(server, client, () => cut is not null));
        if (cut is null)
            return;
        var fault = cut.Fault();
        cut.Started.SetResult(fault);
        await fault;
    }

    private sealed record Cut(bool IsDelivered, Func<Task> Fault, TaskCompletionSource<Task> Started);
}
