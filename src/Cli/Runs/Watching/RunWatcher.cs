using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// Watches a session over the event WebSocket until it ends. After a disconnect, it resumes from the last event received, so no event is
/// duplicated or lost.
/// </summary>
internal sealed class RunWatcher(ApiCall call, WatchedRun run, WatchView view, bool leaveWhenPaused)
{
    // With delays of 0.5 s, 1 s, 2 s and then 5 s, the watcher gives up after about five minutes without a connection.
    private const int MaxTries = 60;
    private static readonly TimeSpan[] Waits = [TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(5)];

    // An eligible worker normally picks up a run within a second. After this delay, show how to find out why the run is still queued.
    private static readonly TimeSpan LongQueued = TimeSpan.FromSeconds(10);
    private int _tries;

    internal async Task FollowAsync()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        var hint = HintWhenQueuedAsync(end.Token);
        try
        {
            await FollowToEndAsync();
        }
        finally
        {
            await end.CancelAsync();
            await hint;
        }
    }

    private async Task HintWhenQueuedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(LongQueued, call.Context.Time, cancellationToken);
            if (run.State == "queued") view.Remark($"still queued; to see why: {ThisCommand.Name} run why {run.Id}");
        }
        catch (OperationCanceledException)
        {
            // Watching ended before the hint was due.
        }
    }

    private async Task FollowToEndAsync()
    {
        while (true)
        {
            var before = run.LastEvent;
            var end = await ConnectionAsync();
            if (end is null) return;
            var moved = run.LastEvent > before;
            if (moved) _tries = 0;
            await AfterAsync(end.Value.Code, end.Value.Text, moved);
            if (await RefreshAsync() && (run.HasEnded || IsLeft())) return;
        }
    }

    // Shows the events from one connection. Returns its close code and reason, or null if watching is finished.
    private async Task<(int Code, string Text)?> ConnectionAsync()
    {
        using var socket = new EventSocket(call.Api.Target, run.Id, run.LastEvent);
        await foreach (var envelope in socket.ReadAsync(call.Stop))
        {
            if (envelope.Text("event") == "stream.gap") break;
            // A gap in the IDs means that an event was lost. Reconnect to fetch it before showing any later events.
            if (envelope.Number("event_id") > run.LastEvent + 1) break;
            if (!run.Apply(envelope)) continue;
            view.Show(envelope);
            // No events follow a final event. Refresh once to get the details that only the saved session has.
            if (run.HasEnded)
            {
                await RefreshAsync();
                return null;
            }
            // Ignore a past pause that later events have already superseded.
            if (run.State != "paused" || run.WaysOn.Count > 0 || !await RefreshAsync() || run.State != "paused") continue;
            if (leaveWhenPaused) return null;
            foreach (var line in run.WaysOn) view.Tell(line);
        }
        return (socket.End, socket.EndText);
    }

    private bool IsLeft() => leaveWhenPaused && run.State == "paused";

    private async Task AfterAsync(int code, string text, bool moved)
    {
        switch (code)
        {
            case 4401 or 401:
                throw new CliFailureException(
                    "unauthorized: the token is invalid or has expired. The run is not affected. Watch it again with a new token."
                );
            case 4404 or 404:
                throw new CliFailureException($"not_found: run {run.Id} does not exist in your tenant.");
            case 4400 or 400 or 403:
                throw new CliFailureException($"the server rejected the event stream request ({code} {text}).");
        }
        // After a slow-reader close, a gap or a graceful server shutdown, reconnect immediately. Back off if no events arrived, to avoid a
        // tight loop.
        if (moved) return;
        if (++_tries > MaxTries)
            throw new CliFailureException(
                $"could not connect to {call.Api.Target.Api} for several minutes. The run is not affected. To watch it again: {ThisCommand.Name} run "
                    + $"watch {run.Id}"
            );
        if (_tries == 1)
            view.Remark("connection lost; reconnecting (the run is not affected)");
        await call.Context.Delay(Waits[Math.Min(_tries, Waits.Length) - 1], call.Stop);
    }

    // Reloads the session from the API. Returns false if the request fails or the response does not match the last event received.
    private async Task<bool> RefreshAsync()
    {
        try
        {
            var session = await call.Api.GetAsync(RunCommands.Path(run.Id), call.Stop);
            var newest = session.Number("last_event_seq") ?? 0;
            // Ignore a response that is newer than the last event received, because the remaining events must be shown in order. An older
            // response is stale.
            if (newest != run.LastEvent) return false;
            run.Load(session);
            return true;
        }
        catch (CliFailureException)
        {
            return false;
        }
    }
}
