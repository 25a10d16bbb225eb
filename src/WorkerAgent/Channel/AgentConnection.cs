using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>Keeps the worker registered and its channel open, and relays frames between the server and the assignments.</summary>
internal sealed partial class AgentConnection(
    AgentOptions options,
    ImmutableArray<string> profiles,
    IAgentServer server,
    AssignmentManager assignments,
    Outbox outbox,
    Lease lease,
    TimeProvider time,
    ILogger<AgentConnection> log) : IDisposable
{
    private readonly SemaphoreSlim _beating = new(1, 1);
    private AgentTiming _timing = AgentTiming.Default;

    /// <summary>Registers, connects and reconnects until canceled.</summary>
    /// <exception cref="AgentServerException">The server permanently rejected the first registration.</exception>
    internal async Task Run(CancellationToken cancellationToken)
    {
        await Task.Yield();
        var backoff = new Backoff(Random.Shared);
        var registered = false;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                _timing = await server.Register(Registration(), cancellationToken);
                registered = true;
                await using var link = await server.Connect(cancellationToken);
                LogConnected(log, options.Name, server.Description);
                await Serve(link, backoff, cancellationToken);
            }
            catch (AgentServerException error) when (registered || !error.IsFinal)
            {
                LogLost(log, server.Description, error.Code, error.Message);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error) when (error is not AgentServerException)
            {
                // A bug in the worker must not leave it disconnected. Log the error and open a new channel from the current state.
                LogFault(log, error);
            }

            await Pause(backoff.Next(), cancellationToken);
        }
    }

    /// <summary>
    /// Sends a heartbeat if the lease needs renewal or a wait is unreported, and applies any revocations in the reply. Does not throw if
    /// the orchestrator is unreachable.
    /// </summary>
    internal async Task HeartbeatNow(CancellationToken cancellationToken)
    {
        try
        {
            await Beat(cancellationToken, onlyIfDue: true);
        }
        catch (AgentServerException error)
        {
            LogNoHeartbeat(log, error.Code, error.Message);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The caller canceled the operation.
        }
    }

    public void Dispose() => _beating.Dispose();

    private async Task Serve(IAgentLink link, Backoff backoff, CancellationToken cancellationToken)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        outbox.Rewind();
        Task[] work = [Receive(link, over.Token), Send(link, over.Token), Heartbeats(backoff, over.Token)];
        var first = await Task.WhenAny(work);
        await over.CancelAsync();
        // Disposing the link also unblocks a receiver that ignores its cancellation token.
        await link.DisposeAsync();
        await Task.WhenAll(work)
            .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        cancellationToken.ThrowIfCancellationRequested();
        await first;
    }

    private async Task Receive(IAgentLink link, CancellationToken cancellationToken)
    {
        while (await link.Receive(cancellationToken) is { IsEmpty: false } frames)
            foreach (var frame in frames)
                assignments.Handle(frame);
        throw new AgentServerException("unreachable", "the server closed the channel");
    }

    private async Task Send(IAgentLink link, CancellationToken cancellationToken)
    {
        while (true)
            await link.Send(await outbox.Take(cancellationToken), cancellationToken);
    }

    private async Task Heartbeats(Backoff backoff, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                if (!await Beat(cancellationToken))
                    throw NotRegistered();
                backoff.Reset();
            }
            catch (AgentServerException error) when (error.Code != ApiError.WorkerNotRegistered)
            {
                // The channel may still work after a failed heartbeat. If it is broken, its own pings detect that.
                LogNoHeartbeat(log, error.Code, error.Message);
            }

            // Shorten the interval by up to one sixth (never lengthen it), so that workers started together do not stay synchronized.
            await Task.Delay(_timing.Heartbeat * (1 - (Random.Shared.NextDouble() / 6)), time, cancellationToken);
        }
    }

    /// <summary>Sends a heartbeat and applies the reply. Returns false if the orchestrator does not recognize this worker.</summary>
    private async Task<bool> Beat(CancellationToken cancellationToken, bool onlyIfDue = false)
    {
        await _beating.WaitAsync(cancellationToken);
        try
        {
            // When many commands wait for a heartbeat, only the first one sends it.
            if (onlyIfDue && lease.IsHeld && !assignments.HasUnreportedWait())
                return true;
            var sentAt = time.GetTimestamp();
            var (state, sessions) = assignments.Load();
            var heartbeat = new AgentHeartbeat { WorkerId = options.Name, State = state, CurrentLoad = sessions.Length, Sessions = sessions };
            var reply = await server.Heartbeat(heartbeat, cancellationToken);
            if (reply.State is null)
                return false;
            if (!reply.Revoked.IsDefaultOrEmpty)
                assignments.Revoke(reply.Revoked);
            // Renew the lease only if the server permits new work. Otherwise a session may be about to fail over to another worker.
            if (reply.MayStart)
                lease.Renew(sentAt, _timing.Lease);
            return true;
        }
        finally
        {
            _beating.Release();
        }
    }

    private AgentRegistration Registration() =>
        new()
        {
            WorkerId = options.Name,
            Capabilities = options.Capabilities,
            NetworkSegment = options.Segment,
            Environments = options.Environments,
            MaxConcurrency = options.MaxConcurrency,
            Labels = ImmutableSortedDictionary<string, string>
                .Empty.Add(AgentRegistration.MaxWaitingLabel, options.MaxWaiting.ToString(CultureInfo.InvariantCulture))
                .Add(FormatLevel.Label, FormatLevel.Newest.ToString(CultureInfo.InvariantCulture))
                .Add(PlanFormat.Label, PlanFormat.Current)
                .Add(AgentRegistration.ResumesLabel, "true"),
            Version = options.Version,
            Sandbox = profiles,
        };

    private async Task Pause(TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(wait, time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // The reconnect loop checks the cancellation token.
        }
    }

    private static AgentServerException NotRegistered() =>
        new(ApiError.WorkerNotRegistered, "the server does not recognize this worker; registering again");

    [LoggerMessage(3001, LogLevel.Information, "worker {WorkerId} connected to {Server}")]
    private static partial void LogConnected(ILogger logger, string workerId, string server);

    [LoggerMessage(3002, LogLevel.Warning, "cannot connect to {Server} ({Code}): {Problem}")]
    private static partial void LogLost(ILogger logger, string server, string code, string problem);

    [LoggerMessage(3003, LogLevel.Warning, "heartbeat failed ({Code}): {Problem}")]
    private static partial void LogNoHeartbeat(ILogger logger, string code, string problem);

    [LoggerMessage(3004, LogLevel.Error, "the connection to the server failed because of an error in the worker")]
    private static partial void LogFault(ILogger logger, Exception error);
}
