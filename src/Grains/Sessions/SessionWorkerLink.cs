using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Sends updates to worker grains: work for the current worker, and releases for previous workers. The fields only suppress duplicates;
/// every message is idempotent, keyed by the session's state.
/// </summary>
internal sealed class SessionWorkerLink(SessionContext context, StoredSession stored, SessionTargetLocks targets)
{
    private readonly Queue<(WorkerId Worker, AssignmentId Assignment, string Reason)> _pendingReleases = new();
    private int _sentAssignFence;
    private (RunKey Key, bool IsHeld)? _commandSent;
    private RunKey? _stopSent;
    private AssignmentUpdate? _lastUpdate;
    private (WorkerId Id, IAgentWorker Grain)? _cachedWorker;

    /// <summary>When the current command was sent.</summary>
    public DateTimeOffset CommandSentAt { get; private set; }

    /// <summary>
    /// Marks all frames as unsent. Call this when the worker reconnects, because frames sent on the old channel may have been lost.
    /// </summary>
    public void ResetSentFrames()
    {
        _sentAssignFence = 0;
        _commandSent = null;
        _stopSent = null;
    }

    /// <summary>Forces the assignment's status to be sent again, because a reactivated worker grain does not know it.</summary>
    public void ResetReportedStatus() => _lastUpdate = null;

    /// <summary>Marks all messages as unsent after the session is loaded, because it is unknown which ones were sent.</summary>
    public void ResetAfterLoad(bool isRecent)
    {
        ResetSentFrames();
        ResetReportedStatus();
        if (isRecent && stored.Current!.Former is { Placement: { } former })
            _pendingReleases.Enqueue((former.Worker!.Value, former.Assignment!.Value, "the run is no longer assigned to this worker"));
    }

    /// <summary>Queues a release if the commit ended the session's worker assignment.</summary>
    public void HandleCommit(Session? before, Session after)
    {
        if (before?.Placement is not { HasWorker: true } previous || previous.Assignment == after.Placement.Assignment)
            return;
        var reason = after.Ended ? $"run {after.State.ToWireName()}" : "the run is no longer assigned to this worker";
        _pendingReleases.Enqueue((previous.Worker!.Value, previous.Assignment!.Value, reason));
    }

    /// <summary>
    /// Queues a release for an assignment that no longer belongs to the session. Ignores the assignment that the session is currently
    /// requesting.
    /// </summary>
    public void ReleaseStaleAssignment(WorkerId worker, AssignmentId assignment)
    {
        if (stored.Current is not { } session || session.IsCurrentAssignment(worker, assignment))
            return;
        if (session.Placement.Kind == PlacementKind.Seeking && assignment == SessionFrameFactory.CreateDispatchRequest(session).Assignment) return;
        _pendingReleases.Enqueue((worker, assignment, "the run is no longer assigned to this worker"));
    }

    /// <summary>Ends finished assignments and frees their slots. A worker that is unreachable now is informed on its next heartbeat.</summary>
    public async ValueTask ReleaseWorkersAsync(Session session)
    {
        for (var remaining = _pendingReleases.Count; remaining > 0; remaining--)
        {
            var (worker, assignment, reason) = _pendingReleases.Dequeue();
            var cancelFrame = SessionFrameFactory.CreateCancelFrame(session, assignment, reason);
            if (!await context.TryApplyEffectAsync(() => GetWorkerGrain(worker).EndAssignmentAsync(cancelFrame)))
                _pendingReleases.Enqueue((worker, assignment, reason));
        }
    }

    /// <summary>
    /// Sends pending frames and the assignment's status to the current worker in one call, and only if something changed. The status says
    /// whether a step is running or the session is waiting for a person, in which case it does not occupy a slot.
    /// </summary>
    public async ValueTask SendAssignmentUpdateAsync(Session session)
    {
        if (session.Placement is not { Worker: { } worker, Assignment: { } assignment })
            return;
        if (session.Run is { } run && !await targets.TryRecordBudgetUseAsync(session, run))
            return;
        var frames = GetUnsentFrames(session);
        var awaitsPeople = session is { State: SessionState.WaitingForApproval or SessionState.Paused, Placement.Kind: PlacementKind.Held };
        var hasFiles = awaitsPeople && session.Steps.Any(s => s.Settled.Any(run => run.Assignment == assignment));
        var update = new AssignmentUpdate(session.Id, assignment, session.Run is not null, awaitsPeople, [], hasFiles);
        var previous = _lastUpdate?.AssignmentId == assignment ? _lastUpdate : new(session.Id, assignment, IsRunning: false, AwaitsPeople: false, []);
        if (frames.IsEmpty && update == previous) return;

        var framesSent = false;
        var isDelivered = await context.TryApplyEffectAsync(async () =>
            framesSent = await GetWorkerGrain(worker).UpdateAssignmentAsync(update with { Frames = frames })
        );
        if (isDelivered) _lastUpdate = update;
        if (framesSent) RecordSentFrames(session, frames);
    }

    // Cache the grain reference: creating one costs as much as a call through it.
    private IAgentWorker GetWorkerGrain(WorkerId worker) =>
        (_cachedWorker = _cachedWorker?.Id == worker ? _cachedWorker : (worker, context.Grains.GetGrain<IAgentWorker>(worker.Value))).Value.Grain;

    private ImmutableArray<SessionFrame> GetUnsentFrames(Session session)
    {
        if (session.State == SessionState.WaitingForApproval) return [];
        if (session.Placement.Kind == PlacementKind.Offered)
            return _sentAssignFence == session.Placement.Fence ? [] : [SessionFrameFactory.CreateAssignFrame(session, context.Options)];
        if (session.Run is not { } run)
            return [];
        var isSent = _commandSent == (run.Key, SessionFrameFactory.ShouldHoldCommand(session, run));
        ImmutableArray<SessionFrame> frames = isSent ? [] : [AddSendTime(SessionFrameFactory.CreateCommandFrame(session, run))];
        return run.Stop is { } stop && _stopSent != run.Key
            ? frames.Add(SessionFrameFactory.CreateCancelFrame(session, run.Key.Assignment, stop.Reason, run.Key.Step))
            : frames;
    }

    private void RecordSentFrames(Session session, ImmutableArray<SessionFrame> frames)
    {
        foreach (var frame in frames)
            switch (frame)
            {
                case AssignFrame:
                    _sentAssignFence = session.Placement.Fence;
                    break;
                case CommandFrame command:
                    (_commandSent, CommandSentAt) = ((session.Run!.Key, command.Hold), context.UtcNow);
                    break;
                case CancelFrame:
                    _stopSent = session.Run!.Key;
                    break;
            }
    }

    private CommandFrame AddSendTime(CommandFrame frame) =>
        frame.ApprovalRequestedAt is null ? frame : frame with { SentAt = context.Time.GetUtcNow() };
}
