using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Explains what a session is waiting for.</summary>
internal static class Waiting
{
    /// <summary>Builds the explanation of why the session is not making progress.</summary>
    /// <param name="dispatch">The status of the session's request for a worker, if it has one.</param>
    /// <param name="holders">The sessions that hold its target locks. The list may be truncated.</param>
    /// <param name="isQueuedOnWorker">Whether the step is waiting for another step on its worker to finish.</param>
    /// <param name="silence">A warning that the worker is not responding, or null.</param>
    public static WhyView Why(
        Session session,
        DateTimeOffset now,
        DispatchExplanation? dispatch,
        ImmutableArray<TargetLockView> locks,
        ImmutableArray<SessionView> holders,
        bool isQueuedOnWorker,
        string? silence = null
    ) =>
        new()
        {
            TenantId = session.Tenant,
            State = session.State,
            WaitingFor = For(session, now, locks, isQueuedOnWorker) + silence
                + string.Concat(holders.Where(h => h.State == SessionState.Paused).Select(Pause)),
            QueuePosition = dispatch?.QueuePosition,
            NextTryAt = NextTryAt(session),
            Workers = dispatch?.Workers ?? (isQueuedOnWorker ? [FullWorker(session)] : []),
            Locks = locks,
            Approvals = session.OpenApproval is { } open ? [open.Id] : [],
        };

    private static string Pause(SessionView holder) => $"; run {holder.SessionId} is paused{By(holder.StoppedBy, holder.Detail)}";

    private static string By(string? by, string? detail) => (by is null ? "" : " by " + by) + (detail is null ? "" : ": " + detail);

    private static WorkerFit FullWorker(Session session) =>
        new(session.Placement.Worker!.Value, WorkerState.Executing, Fits: false, "full", "is running its maximum number of concurrent steps");

    public static string For(Session session, DateTimeOffset now, ImmutableArray<TargetLockView> locks, bool awaitsTurn) => session.State switch
    {
        SessionState.Completed or SessionState.Failed or SessionState.Cancelled => "nothing: the run has ended",
        SessionState.WaitingForApproval when session.OpenApproval is { } open =>
            $"approval {open.Id}: {open.Request.Quorum}, for step {string.Join(", ", open.Request.StepNumbers)}",
        SessionState.Paused when SessionMachine.OpenQuestion(session) is { Question: var question } open =>
            $"an answer to {(open.IsRollback ? "the rollback of " : "")}step {open.Step.Number} ({open.Step.Name})"
                + (question.By is { } by ? $" from {by}" : ""),
        SessionState.Paused =>
            $"an operator action ({string.Join(", ", SessionMachine.Directives(session).Select(d => d.Directive.WireName()))}); paused"
            + By(SessionViews.StoppedBy(session), session.Detail),
        _ when session is { TargetsWaitSince: not null, Placement.Kind: PlacementKind.Seeking or PlacementKind.Held } => locks.IsEmpty
            ? $"locked targets: {string.Join(", ", SessionTargets.Of(session.Plan))}"
            : string.Join(", ", locks.Select(l => $"target {l.Target}, locked by run {l.HeldBySession}")),
        _ when session.Placement.Kind == PlacementKind.Seeking => session.Placement.NextTryAt > now
            ? "the next attempt to assign a worker (the previous attempt failed)"
            : Gates.ApprovedWorker(session) is { } approved ? $"a matching worker (the step must be approved again if it runs on a worker other than {approved})"
            : "a matching worker",
        _ when session.Placement.Kind == PlacementKind.Offered =>
            $"worker {session.Placement.Worker} to acknowledge the run and pass its pre-flight checks",
        _ when session.Run is { Stop: not null } run => $"step {run.Key.Step} to stop",
        _ when session.Run is { Key.IsRollback: true } run => $"the rollback of step {run.Key.Step} on worker {session.Placement.Worker}",
        _ when session.Run is { } run && awaitsTurn => $"a free slot for step {run.Key.Step} on worker {session.Placement.Worker}",
        _ when session.Run is { } run => $"step {run.Key.Step} on worker {session.Placement.Worker}",
        _ => NextTryAt(session) is null ? "nothing" : $"the next retry of step {session.Cursor}",
    };

    /// <summary>Returns the time of the next scheduled assignment or step retry, or null if there is none.</summary>
    public static DateTimeOffset? NextTryAt(Session session) => session switch
    {
        { Placement: { Kind: PlacementKind.Seeking, NextTryAt: { } next } } => next,
        { State: SessionState.Executing, Run: null } when session.Cursor <= session.Steps.Length => session.Steps[session.Cursor - 1].RetryAt,
        _ => null,
    };
}
