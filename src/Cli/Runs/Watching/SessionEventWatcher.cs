using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// Watches a session over the event WebSocket until it ends. After a disconnect, it resumes from the last event received, so no event is
/// duplicated or lost.
/// </summary>
internal sealed class SessionEventWatcher(ApiCommandContext call, WatchedSession run, SessionWatchView view, bool stopWhenPaused)
{
    // With delays of 0.5 s, 1 s, 2 s and then 5 s, the watcher gives up after about five minutes without a connection.
    private const int MaxReconnectAttempts = 60;
    private static readonly TimeSpan[] ReconnectDelays = [TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2),
        TimeSpan.FromSeconds(5)];

    // An eligible worker normally picks up a run within a second. After this delay, show how to find out why the run is still queued.
    private static readonly TimeSpan QueuedHintDelay = TimeSpan.FromSeconds(10);

    // A connection that lasted this long was accepted. The server then closes it when the token expires.
    private static readonly TimeSpan MinAcceptedConnectionTime = TimeSpan.FromSeconds(1);
    private readonly WatchedStepLoader _steps = new(call, run);
    private int _reconnectAttempts;
    private string? _rejectedToken;

    /// <summary>Whether to reload a run that completed. A caller that prints no summary for such a run can save the request.</summary>
    internal bool ShouldReloadCompletedRun { get; init; } = true;

    internal async Task WatchAsync()
    {
        using var hintCancellation = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken);
        var hint = PrintHintIfStillQueuedAsync(hintCancellation.Token);
        try
        {
            await _steps.LoadStepsAroundAsync(run.CurrentStep);
            await WatchWithReconnectAsync();
        }
        finally
        {
            await hintCancellation.CancelAsync();
            await hint;
        }
    }

    private async Task PrintHintIfStillQueuedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(QueuedHintDelay, call.Context.Time, cancellationToken);
            if (run.State == "queued") view.PrintStatus($"still queued; to see why: {CliExecutable.Name} run why {run.Id}");
        }
        catch (OperationCanceledException)
        {
            // Watching ended before the hint was due.
        }
    }

    private async Task WatchWithReconnectAsync()
    {
        while (true)
        {
            var previousEventId = run.LastEventId;
            var started = call.Context.Time.GetTimestamp();
            if (await ConnectAndReadAsync() is not var (code, reason)) return;
            var wasHealthy = run.LastEventId > previousEventId
                || (code == 4401 && call.Context.Time.GetElapsedTime(started) >= MinAcceptedConnectionTime);
            if (wasHealthy) _reconnectAttempts = 0;
            await HandleDisconnectAsync(code, reason, wasHealthy);
            if (await TryRefreshSessionAsync() && (run.HasEnded || ShouldStopForPause())) return;
        }
    }

    // Connects with a fresh token. Returns the connection's close code and reason, or null if watching is finished.
    private async Task<(int Code, string Text)?> ConnectAndReadAsync()
    {
        string token;
        try
        {
            token = _rejectedToken is not null && call.Api.Target.Login is { } login
                ? await login.RenewTokenAsync(_rejectedToken, call.CancellationToken)
                : await call.Api.Target.GetTokenAsync(call.CancellationToken);
        }
        catch (ApiUnreachableException e)
        {
            // The identity provider is unavailable. Retry as after a lost connection.
            return (0, e.Message);
        }
        var closeStatus = await ReadUntilDisconnectedAsync(token);
        _rejectedToken = closeStatus?.Code is 4401 or 401 ? token : null;
        return closeStatus;
    }

    private async Task<(int Code, string Text)?> ReadUntilDisconnectedAsync(string token)
    {
        using var socket = new SessionEventSocketReader(call.Api.Target.BaseUrl, token, run.Id, run.LastEventId, call.Api.Target.CaPem);
        await foreach (var envelope in socket.ReadEventsAsync(call.CancellationToken))
        {
            if (envelope.GetText("event") == "stream.gap") break;
            // A gap in the IDs means that an event was lost. Reconnect to fetch it before showing any later events.
            if (envelope.GetInt64OrNull("event_id") > run.LastEventId + 1) break;
            if (envelope.GetInt64OrNull("step_number") is { } step) await _steps.LoadStepsAroundAsync(step);
            if (!run.TryApplyEvent(envelope)) continue;
            view.PrintEvent(envelope);
            // No events follow a final event. Refresh once to get the details that only the saved session has.
            if (run.HasEnded)
            {
                if (ShouldReloadCompletedRun || run.State != "completed") await TryRefreshSessionAsync();
                return null;
            }
            // Ignore a past pause that later events have already superseded.
            if (run.State != "paused" || run.NextActionHints.Count > 0 || !await TryRefreshSessionAsync() || run.State != "paused") continue;
            if (stopWhenPaused) return null;
            foreach (var line in run.NextActionHints) view.PrintGuidance(line);
        }
        return (socket.CloseCode, socket.CloseReason);
    }

    private bool ShouldStopForPause() => stopWhenPaused && run.State == "paused";

    private async Task HandleDisconnectAsync(int code, string reason, bool wasHealthy)
    {
        switch (code)
        {
            case 4401 or 401 when call.Api.Target.Login is null:
                throw new CliFailureException(
                    $"unauthorized: the token is invalid or has expired. The run is not affected. Watch it again with a new token, or use `{CliExecutable.Name} "
                        + "login`, which refreshes tokens automatically.");
            case 4404 or 404:
                throw new CliFailureException($"not_found: run {run.Id} does not exist in your tenant.");
            case 4400 or 400 or 403:
                throw new CliFailureException($"the server rejected the event stream request ({code} {reason}).");
        }
        // After a slow-reader close, a gap, an expired token or a graceful server shutdown, reconnect immediately. Otherwise, back off
        // to avoid a tight loop.
        if (wasHealthy) return;
        if (++_reconnectAttempts > MaxReconnectAttempts)
            throw new CliFailureException(
                $"could not connect to {call.Api.Target.BaseUrl} for several minutes. The run is not affected. To watch it again: {CliExecutable.Name} run "
                    + $"watch {run.Id}"
            );
        if (_reconnectAttempts == (code == 4401 ? 2 : 1))
            view.PrintStatus("connection lost; reconnecting (the run is not affected)");
        await call.Context.Delay(ReconnectDelays[Math.Min(_reconnectAttempts, ReconnectDelays.Length) - 1], call.CancellationToken);
    }

    // Reloads the session from the API. Returns false if the request fails or the response does not match the last event received.
    private async Task<bool> TryRefreshSessionAsync()
    {
        try
        {
            var session = await BriefResponseReader.GetRunAsync(call, run.Id);
            var latestEventId = session.GetInt64OrNull("last_event_seq") ?? 0;
            // Ignore a response that is newer than the last event received, because the remaining events must be shown in order. An older
            // response is stale.
            if (latestEventId != run.LastEventId) return false;
            run.LoadSnapshot(session);
            return true;
        }
        catch (CliFailureException e) when (e is not LoginRequiredException || run.HasEnded)
        {
            return false;
        }
    }
}
