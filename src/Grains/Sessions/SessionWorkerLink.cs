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
    private readonly Queue<(WorkerId Worker, AssignmentId Assignment, string Reason)> _releases = new();
    private int _assignSent;
    private (RunKey Key, bool IsHeld)? _commandSent;
    private RunKey? _stopSent;
    private AssignmentUpdate? _told;
    private (WorkerId Id, IAgentWorker Grain)? _called;

    /// <summary>When the current command was sent.</summary>
    public DateTimeOffset CommandSentAt { get; private set; }

    /// <summary>
    /// Marks all frames as unsent. Call this when the worker reconnects, because frames sent on the old channel may have been lost.
    /// </summary>
    public void ForgetSent()
    {
        _assignSent = 0;
        _commandSent = null;
        _stopSent = null;
    }

    /// <summary>Forces the assignment's status to be sent again, because a reactivated worker grain does not know it.</summary>
    public void ForgetActivity() => _told = null;

    /// <summary>Marks all messages as unsent after the session is loaded, because it is unknown which ones were sent.</summary>
    public void Restart(bool isRecent)
    {
        ForgetSent();
        ForgetActivity();
        if (isRecent && stored.Current!.Former is { Placement: { } former })
            _releases.Enqueue((former.Worker!.Value, former.Assignment!.Value, "the run is no longer assigned to this worker"));
    }

    /// <summary>Queues a release if the commit ended the session's worker assignment.</summary>
    public void NoteCommit(Session? before, Session after)
    {
        if (before?.Placement is not { HasWorker: true } was || was.Assignment == after.Placement.Assignment) return;
        var reason = after.Ended ? $"run {after.State.WireName()}" : "the run is no longer assigned to this worker";
        _releases.Enqueue((was.Worker!.Value, was.Assignment!.Value, reason));
    }

    /// <summary>
    /// Queues a release for an assignment that no longer belongs to the session. Ignores the assignment that the session is currently
    /// requesting.
    /// </summary>
    public void Dismiss(WorkerId worker, AssignmentId assignment)
    {
        if (stored.Current is not { } session || session.IsCurrent(worker, assignment)) return;
        if (session.Placement.Kind == PlacementKind.Seeking && assignment == SessionFrames.Request(session).Assignment) return;
        _releases.Enqueue((worker, assignment, "the run is no longer assigned to this worker"));
    }

    /// <summary>Ends finished assignments and frees their slots. A worker that is unreachable now is informed on its next heartbeat.</summary>
    public async ValueTask ReleaseWorkers(Session session)
    {
        for (var left = _releases.Count; left > 0; left--)
        {
            var (worker, assignment, reason) = _releases.Dequeue();
            var last = SessionFrames.Cancel(session, assignment, reason);
            if (!await context.Attempt(() => GrainOf(worker).EndAssignment(last)))
                _releases.Enqueue((worker, assignment, reason));
        }
    }

    /// <summary>
    /// Sends pending frames and the assignment's status to the current worker in one call, and only if something changed. The status says
    /// whether a step is running or the session is waiting for a person, in which case it does not occupy a slot.
    /// </summary>
    public async ValueTask Update(Session session)
    {
        if (session.Placement is not { Worker: { } worker, Assignment: { } assignment }) return;
        if (session.Run is { } run && !await targets.Count(session, run)) return;
        var frames = DueFrames(session);
        var awaitsPeople = session is { State: SessionState.WaitingForApproval or SessionState.Paused, Placement.Kind: PlacementKind.Held };
        var hasFiles = awaitsPeople && session.Steps.Any(s => s.Settled.Any(run => run.Assignment == assignment));
        var update = new AssignmentUpdate(session.Id, assignment, session.Run is not null, awaitsPeople, [], hasFiles);
        var known = _told?.AssignmentId == assignment ? _told : new(session.Id, assignment, IsRunning: false, AwaitsPeople: false, []);
        if (frames.IsEmpty && update == known) return;

        var sent = false;
        var told = await context.Attempt(async () =>
            sent = await GrainOf(worker).UpdateAssignment(update with { Frames = frames })
        );
        if (told) _told = update;
        if (sent) NoteSent(session, frames);
    }

    // Cache the grain reference: creating one costs as much as a call through it.
    private IAgentWorker GrainOf(WorkerId worker) =>
        (_called = _called?.Id == worker ? _called : (worker, context.Grains.GetGrain<IAgentWorker>(worker.Value))).Value.Grain;

    private ImmutableArray<SessionFrame> DueFrames(Session session)
    {
        if (session.State == SessionState.WaitingForApproval) return [];
        if (session.Placement.Kind == PlacementKind.Offered)
            return _assignSent == session.Placement.Fence ? [] : [SessionFrames.Assign(session, context.Options)];
        if (session.Run is not { } run) return [];
        var isSent = _commandSent == (run.Key, SessionFrames.IsHeld(session, run));
        ImmutableArray<SessionFrame> frames = isSent ? [] : [SessionFrames.Command(session, run)];
        return run.Stop is { } stop && _stopSent != run.Key
            ? frames.Add(SessionFrames.Cancel(session, run.Key.Assignment, stop.Reason, run.Key.Step))
            : frames;
    }

    private void NoteSent(Session session, ImmutableArray<SessionFrame> frames)
    {
        foreach (var frame in frames)
            switch (frame)
            {
                case AssignFrame:
                    _assignSent = session.Placement.Fence;
                    break;
                case CommandFrame command:
                    (_commandSent, CommandSentAt) = ((session.Run!.Key, command.Hold), context.UtcNow);
                    break;
                case CancelFrame:
                    _stopSent = session.Run!.Key;
                    break;
            }
    }
}
