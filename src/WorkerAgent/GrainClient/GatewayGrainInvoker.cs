using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.WorkerAgent.GrainClient;

/// <summary>Calls the worker's endpoint grain, and moves to the next gateway when the connection is lost.</summary>
internal sealed class GatewayGrainInvoker(GrainClientOptions options) : IAsyncDisposable
{
    private readonly RoundRobinGatewaySelector _rotation = new(options.Gateways);
    private readonly SemaphoreSlim _connectLock = new(1, 1);
    private ConnectedEndpoint? _target;
    private int _pendingCalls;

    /// <summary>The gateway of the current connection, or null.</summary>
    public GatewayAddress? Address => _target is { Connection.Closed.IsCompleted: false } target ? target.Connection.Address : null;

    /// <summary>Calls the endpoint grain, connecting first if necessary.</summary>
    /// <exception cref="GatewayException">The call was refused or timed out.</exception>
    public async Task<T> InvokeEndpointAsync<T>(
        Func<IWorkerEndpoint, Task<EndpointReply<T>>> call, TimeSpan timeout, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _pendingCalls);
        try
        {
            return await InvokeCoreAsync(await EnsureConnectedAsync(cancellationToken), call, timeout, cancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref _pendingCalls);
        }
    }

    /// <summary>Calls the endpoint grain without reconnecting, for calls that are valid only on the current connection.</summary>
    /// <exception cref="GatewayException">There is no connection, or the call was refused or timed out.</exception>
    public Task<T> InvokeOnCurrentConnectionAsync<T>(
        Func<IWorkerEndpoint, Task<EndpointReply<T>>> call, TimeSpan timeout, CancellationToken cancellationToken) =>
        _target is { Connection.Closed.IsCompleted: false } target
            ? InvokeCoreAsync(target, call, timeout, cancellationToken)
            : Task.FromException<T>(new GatewayException(ApiError.Unreachable, "the connection to the silo was lost"));

    /// <summary>Closes the connection, so that the next call uses the next gateway.</summary>
    public void Disconnect() => _target?.Connection.Abort();

    /// <summary>
    /// Closes the connection if the worker's certificate was renewed. Does nothing while a call is in flight, because credentials are
    /// issued only once and the reply must not be lost.
    /// </summary>
    public void DisconnectIfCertificateRenewed()
    {
        if (_target is { } target && !ReferenceEquals(target.Connection.Certificate, options.Certificates.Current)
            && Volatile.Read(ref _pendingCalls) == 0)
            target.Connection.Abort();
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _target, null) is { } target) await target.Connection.DisposeAsync();
        _connectLock.Dispose();
    }

    private static async Task<T> InvokeCoreAsync<T>(
        ConnectedEndpoint target, Func<IWorkerEndpoint, Task<EndpointReply<T>>> call, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var connection = target.Connection;
        EndpointReply<T> reply;
        try
        {
            var callTask = call(target.Endpoint);
            // Orleans would wait for its response timeout even though the socket has closed.
            await Task.WhenAny(callTask, connection.Closed).WaitAsync(timeout, cancellationToken);
            reply = callTask.IsCompleted ? await callTask : throw new IOException("the connection was closed");
        }
        catch (TimeoutException e)
        {
            throw new GatewayException(ApiError.Unreachable, $"{connection.Address} did not respond within {timeout.TotalSeconds:0} s", e);
        }
        catch (OrleansException e)
        {
            // The gateway could not route the call, usually because another silo has just died. Keep only the first line of the message;
            // the rest is a stack trace.
            throw new GatewayException(ApiError.Unavailable, $"{connection.Address} rejected the call: {e.Message.Split('\n')[0]}", e);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // The grain returns its own errors as refusals, so any other exception means that this silo cannot serve the worker.
            connection.Abort();
            throw new GatewayException(ApiError.Unreachable, $"the call to {connection.Address} failed: {e.Message}", e);
        }

        if (reply.Refusal is not { } refusal)
            return reply.Value!;
        if (refusal.Code == ApiError.Unreachable) connection.Abort();
        throw new GatewayException(refusal.Code, refusal.Detail);
    }

    private async Task<ConnectedEndpoint> EnsureConnectedAsync(CancellationToken cancellationToken)
    {
        if (_target is { Connection.Closed.IsCompleted: false } open)
            return open;
        await _connectLock.WaitAsync(cancellationToken);
        try
        {
            if (_target is { Connection.Closed.IsCompleted: false } opened)
                return opened;
            if (Interlocked.Exchange(ref _target, null) is { } lost) await lost.Connection.DisposeAsync();
            var address = await _rotation.GetNextGatewayAsync(cancellationToken);
            var connection = await GatewayConnection.OpenAsync(address, options, cancellationToken);
            return _target = new(connection, connection.Grains.GetGrain<IWorkerEndpoint>(options.Worker));
        }
        finally
        {
            _connectLock.Release();
        }
    }

    private sealed record ConnectedEndpoint(GatewayConnection Connection, IWorkerEndpoint Endpoint);
}
