using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.WorkerAgent.Sandbox.Egress;

/// <summary>
/// Relays a sandbox's outbound TCP connections. For each pinned target it listens on the target's own address, assigned to the loopback
/// interface of the sandbox's network namespace, and connects from the worker to the real target. The sandbox has no other route.
/// </summary>
internal sealed class EgressProxy : IAsyncDisposable
{
    /// <summary>The maximum number of concurrent connections per step. Further connections wait.</summary>
    internal const int MaxConnections = 128;

    private const int BufferBytes = 64 * 1024;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(30);
    private readonly List<Socket> _listeners;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _places = new(MaxConnections, MaxConnections);
    private readonly Task _serving;

    /// <summary>The reason why the last connection to a target failed. The step itself sees only a closed connection.</summary>
    internal string? Problem { get; private set; }

    internal EgressProxy(IReadOnlyList<(Socket Listener, PinnedTarget Target)> ends)
    {
        _listeners = [.. ends.Select(end => end.Listener)];
        _serving = Task.WhenAll(ends.Select(end => Serve(end.Listener, end.Target)));
    }

    /// <summary>Starts the proxy for a sandbox that is waiting at its start barrier.</summary>
    internal static async Task<EgressProxy> Open(int child, IReadOnlyList<PinnedTarget> targets)
    {
        var distinct = targets.DistinctBy(target => (target.Address, target.Port)).ToList();
        var listeners = await NetworkNamespace.Listen(child, [.. distinct.Select(target => new IPEndPoint(target.Address, target.Port))]);
        return new EgressProxy([.. listeners.Zip(distinct)]);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var listener in _listeners)
            listener.Dispose();
        await _serving;
        _stop.Dispose();
        _places.Dispose();
    }

    private async Task Serve(Socket listener, PinnedTarget target)
    {
        var running = new List<Task>();
        try
        {
            while (true)
            {
                running.RemoveAll(task => task.IsCompleted);
                if (await Accept(listener) is not { } inside) continue;
                await WaitForPlaceAsync(inside);
                running.Add(Carry(inside, target));
            }
        }
        catch (Exception error) when (error is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The step has finished.
        }

        await Task.WhenAll(running);
    }

    /// <summary>Waits for a connection slot. Slots are taken after accepting, because a sandbox can have more listeners than slots.</summary>
    private async Task WaitForPlaceAsync(Socket accepted)
    {
        try
        {
            await _places.WaitAsync(_stop.Token);
        }
        catch (OperationCanceledException)
        {
            accepted.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Accepts the next connection. On a transient error, such as running out of file descriptors, returns null after a short delay and
    /// leaves the connection queued.
    /// </summary>
    private async Task<Socket?> Accept(Socket listener)
    {
        try
        {
            return await listener.AcceptAsync(_stop.Token);
        }
        catch (SocketException error) when (!_stop.IsCancellationRequested)
        {
            Problem = $"the proxy cannot accept the step's network connections right now: {error.Message}";
            await Task.Delay(Pause, _stop.Token);
            return null;
        }
    }

    private async Task Carry(Socket accepted, PinnedTarget target)
    {
        try
        {
            using var inside = new SocketSide(accepted);
            accepted.NoDelay = true;
            using var outside = await Connect(target);
            await Carry(inside, outside, target);
        }
        catch (Exception error) when (error is SocketException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The connection was refused or lost, or the step finished. The step sees a closed connection.
        }
        finally
        {
            _places.Release();
        }
    }

    private async Task Carry(SocketSide inside, IConnectionSide outside, PinnedTarget target)
    {
        // The target was reached, so clear any error from an earlier connection.
        Problem = null;
        var greeting = target.Greeting is null ? null : new Greeting(target.Greeting);
        try
        {
            await Task.WhenAll(Copy(inside, outside), Copy(outside, inside, greeting));
        }
        finally
        {
            if (greeting?.Refusal is { } refusal)
                Problem = $"{target.Host}:{target.Port}: {refusal}";
        }
    }

    private async Task<IConnectionSide> Connect(PinnedTarget target)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        limit.CancelAfter(ConnectLimit);
        Socket? socket = null;
        try
        {
            if (target.Through is { } through)
                return await through(limit.Token);
            socket = new Socket(target.Address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectAsync(new IPEndPoint(target.Address, target.Port), limit.Token);
            return new SocketSide(socket);
        }
        catch (Exception error) when (error is SocketException or IOException or OperationCanceledException)
        {
            socket?.Dispose();
            Problem = $"{target.Host}:{target.Port}: {(error is OperationCanceledException ? "no response" : error.Message)}";
            throw;
        }
    }

    /// <summary>Copies one direction until its sender closes it. The other direction may continue (TCP half-close).</summary>
    private async Task Copy(IConnectionSide from, IConnectionSide to, Greeting? greeting = null)
    {
        var buffer = new byte[BufferBytes];
        try
        {
            while (await from.Receive(buffer, _stop.Token) is var read and > 0)
            {
                greeting?.Add(buffer.AsSpan(0, read));
                await to.Send(buffer.AsMemory(0, read), _stop.Token);
            }

            to.EndSending();
        }
        catch
        {
            // If one direction fails, close both sides so that the other direction stops too.
            from.Dispose();
            to.Dispose();
            throw;
        }
    }
}
