using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>Keeps the worker registered and its channel open, and relays frames between the server and the assignments.</summary>
internal sealed partial class WorkerServerConnection(
    WorkerAgentOptions options,
    WorkerHealthMonitor health,
    IOrchestratorClient server,
    AssignmentManager assignments,
    FrameOutbox outbox,
    WorkerStartLease lease,
    SharedLoginPool sharedLogins,
    TimeProvider time,
    ILogger<WorkerServerConnection> log) : IDisposable
{
    private readonly SemaphoreSlim _heartbeatLock = new(1, 1);
    private WorkerTimingSettings _timing = WorkerTimingSettings.Default;

    /// <summary>Registers, connects and reconnects until canceled.</summary>
    /// <exception cref="OrchestratorClientException">The server permanently rejected the first registration.</exception>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        await Task.Yield();
        var backoff = new JitteredBackoff(Random.Shared);
        var registered = false;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                var profilesChanged = health.NextChange;
                _timing = await server.RegisterWorkerAsync(BuildRegistration(), cancellationToken);
                registered = true;
                await using var link = await server.OpenChannelAsync(cancellationToken);
                LogConnected(log, options.Name, server.Description);
                health.ReportConnection(server.Description, problem: null);
                await RunChannelAsync(link, backoff, profilesChanged, cancellationToken);
            }
            catch (OrchestratorClientException error) when (registered || !error.IsPermanent)
            {
                LogConnectionFailed(log, server.Description, error.Code, error.Message);
                health.ReportConnection(server.Description, error.Message);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error) when (error is not OrchestratorClientException)
            {
                // A bug in the worker must not leave it disconnected. Log the error and open a new channel from the current state.
                LogUnexpectedChannelError(log, error);
            }

            await DelayBeforeReconnectAsync(backoff.GetNextDelay(), cancellationToken);
        }
    }

    /// <summary>
    /// Sends a heartbeat if the lease needs renewal or a wait is unreported, and applies any revocations in the reply. Does not throw if
    /// the orchestrator is unreachable.
    /// </summary>
    internal async Task SendHeartbeatIfDueAsync(CancellationToken cancellationToken)
    {
        try
        {
            await SendHeartbeatAsync(cancellationToken, onlyIfDue: true);
        }
        catch (OrchestratorClientException error)
        {
            LogHeartbeatFailed(log, error.Code, error.Message);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The caller canceled the operation.
        }
    }

    public void Dispose() => _heartbeatLock.Dispose();

    /// <summary>Relays frames until the channel fails, or until the worker must register again with other profiles.</summary>
    private async Task RunChannelAsync(IWorkerLink link, JitteredBackoff backoff, Task profilesChanged, CancellationToken cancellationToken)
    {
        using var channelCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        outbox.RequeueUnacknowledged();
        Task[] loops = [RunReceiveLoopAsync(link, channelCts.Token), RunSendLoopAsync(link, channelCts.Token),
            RunHeartbeatLoopAsync(backoff, channelCts.Token), profilesChanged.WaitAsync(channelCts.Token)];
        var firstCompleted = await Task.WhenAny(loops);
        await channelCts.CancelAsync();
        // Disposing the link also unblocks a receiver that ignores its cancellation token.
        await link.DisposeAsync();
        await Task.WhenAll(loops)
            .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        cancellationToken.ThrowIfCancellationRequested();
        await firstCompleted;
    }

    private async Task RunReceiveLoopAsync(IWorkerLink link, CancellationToken cancellationToken)
    {
        while (await link.ReceiveFramesAsync(cancellationToken) is { IsEmpty: false } frames)
            foreach (var frame in frames)
                assignments.HandleFrame(frame);
        throw new OrchestratorClientException("unreachable", "the server closed the channel");
    }

    private async Task RunSendLoopAsync(IWorkerLink link, CancellationToken cancellationToken)
    {
        while (true)
            await link.SendFramesAsync(await outbox.ReadNextBatchAsync(cancellationToken), cancellationToken);
    }

    private async Task RunHeartbeatLoopAsync(JitteredBackoff backoff, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                if (!await SendHeartbeatAsync(cancellationToken))
                    throw CreateNotRegisteredException();
                backoff.Reset();
            }
            catch (OrchestratorClientException error) when (error.Code != ApiError.WorkerNotRegistered)
            {
                // The channel may still work after a failed heartbeat. If it is broken, its own pings detect that.
                LogHeartbeatFailed(log, error.Code, error.Message);
            }

            await WaitForNextHeartbeatAsync(cancellationToken);
        }
    }

    /// <summary>Waits for the heartbeat interval, or for less if the server must confirm shared SSH logins.</summary>
    private async Task WaitForNextHeartbeatAsync(CancellationToken cancellationToken)
    {
        using var waitCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // Shorten the interval by up to one sixth (never lengthen it), so that workers started together do not stay synchronized.
        var interval = _timing.HeartbeatInterval * (1 - (Random.Shared.NextDouble() / 6));
        await Task.WhenAny(Task.Delay(interval, time, waitCts.Token), sharedLogins.WaitUntilConfirmationIsDueAsync(waitCts.Token));
        await waitCts.CancelAsync();
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Sends a heartbeat and applies the reply. Returns false if the orchestrator does not recognize this worker.</summary>
    private async Task<bool> SendHeartbeatAsync(CancellationToken cancellationToken, bool onlyIfDue = false)
    {
        await _heartbeatLock.WaitAsync(cancellationToken);
        try
        {
            // When many commands wait for a heartbeat, only the first one sends it.
            if (onlyIfDue && lease.IsHeld && !assignments.HasUnreportedWait())
                return true;
            var sentAt = time.GetTimestamp();
            var (state, sessions) = assignments.CaptureHeartbeatStatus();
            var heartbeat = new AgentHeartbeat { WorkerId = options.Name, State = state, CurrentLoad = sessions.Length, Sessions = sessions };
            var logins = sharedLogins.CreateReports();
            var reply = await server.SendHeartbeatAsync(heartbeat with { SharedLogins = logins }, cancellationToken);
            _ = sharedLogins.ApplyConfirmationsAsync(logins, reply.ConfirmedLogins);
            if (reply.State is null)
                return false;
            if (!reply.Revoked.IsDefaultOrEmpty)
                assignments.RevokeAssignments(reply.Revoked);
            // Renew the lease only if the server permits new work. Otherwise a session may be about to fail over to another worker.
            if (reply.MayStart)
                lease.Renew(sentAt, _timing.LeaseDuration);
            return true;
        }
        finally
        {
            _heartbeatLock.Release();
        }
    }

    private AgentRegistration BuildRegistration() =>
        new()
        {
            WorkerId = options.Name,
            Capabilities = options.Capabilities,
            NetworkSegment = options.Segment,
            Environments = options.Environments,
            MaxConcurrency = options.MaxConcurrency,
            Labels = ImmutableSortedDictionary<string, string>
                .Empty.Add(AgentRegistration.MaxWaitingLabel, options.MaxWaiting.ToString(CultureInfo.InvariantCulture))
                .AddRange(WorkerFormat.Labels)
                .AddRange(options.IdentityLabels)
                .Add(AgentRegistration.ResumesLabel, "true")
                .AddRange(health.CreateLabels())
                .AddRange(options.PolicyLabel is { } policy ? [KeyValuePair.Create(WorkerPolicyLabel.Name, policy)] : []),
            Version = options.Version,
            Sandbox = health.Profiles,
        };

    private async Task DelayBeforeReconnectAsync(TimeSpan delay, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(delay, time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // The reconnect loop checks the cancellation token.
        }
    }

    private static OrchestratorClientException CreateNotRegisteredException() =>
        new(ApiError.WorkerNotRegistered, "the server does not recognize this worker; registering again");

    [LoggerMessage(3001, LogLevel.Information, "worker {WorkerId} connected to {Server}")]
    private static partial void LogConnected(ILogger logger, string workerId, string server);

    [LoggerMessage(3002, LogLevel.Warning, "cannot connect to {Server} ({Code}): {Problem}")]
    private static partial void LogConnectionFailed(ILogger logger, string server, string code, string problem);

    [LoggerMessage(3003, LogLevel.Warning, "heartbeat failed ({Code}): {Problem}")]
    private static partial void LogHeartbeatFailed(ILogger logger, string code, string problem);

    [LoggerMessage(3004, LogLevel.Error, "the connection to the server failed because of an error in the worker")]
    private static partial void LogUnexpectedChannelError(ILogger logger, Exception error);
}
