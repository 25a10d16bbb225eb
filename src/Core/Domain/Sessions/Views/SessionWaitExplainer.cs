using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Explains what a session is waiting for.</summary>
internal static class SessionWaitExplainer
{
    /// <summary>Builds the explanation of why the session is not making progress.</summary>
    /// <param name="dispatch">The status of the session's request for a worker, if it has one.</param>
    /// <param name="lockHolders">The sessions that hold its target locks. The list may be truncated.</param>
    /// <param name="isQueuedOnWorker">Whether the step is waiting for another step on its worker to finish.</param>
    /// <param name="silenceWarning">A warning that the worker is not responding, or null.</param>
    public static WhyView BuildWhyView(
        Session session,
        DateTimeOffset now,
        DispatchExplanation? dispatch,
        ImmutableArray<TargetLockView> locks,
        ImmutableArray<SessionView> lockHolders,
        bool isQueuedOnWorker,
        string? silenceWarning = null
    ) =>
        new()
        {
            TenantId = session.Tenant,
            State = session.State,
            WaitingFor = DescribeWait(session, now, locks, isQueuedOnWorker) + silenceWarning
                + string.Concat(lockHolders.Select(DescribeLockHolder)),
            QueuePosition = dispatch?.QueuePosition,
            NextTryAt = GetNextRetryTime(session),
            Workers = dispatch?.Workers ?? (isQueuedOnWorker ? [CreateFullWorkerFit(session)] : []),
            Locks = locks,
            Approvals = session.OpenApproval is { } open ? [open.Id] : [],
        };

    private static string DescribeLockHolder(SessionView holder) => holder.State switch
    {
        SessionState.Paused => $"; run {holder.SessionId} is paused{FormatActorAndDetail(holder.StoppedBy, holder.Detail)}",
        SessionState.Cancelled when holder.LocksKeptFor is { } undo => $"; run {holder.SessionId} keeps its lock for its undo, run {undo}",
        SessionState.Completed or SessionState.Failed or SessionState.Cancelled =>
            $"; run {holder.SessionId} has ended, but keeps its lock until its command has stopped or timed out",
        _ => "",
    };

    private static string FormatActorAndDetail(string? actor, string? detail) =>
        (actor is null ? "" : " by " + actor) + (detail is null ? "" : ": " + detail);

    private static WorkerFit CreateFullWorkerFit(Session session) =>
        new(session.Placement.Worker!.Value, WorkerState.Executing, Fits: false, "full", "is running its maximum number of concurrent steps");

    public static string DescribeWait(Session session, DateTimeOffset now, ImmutableArray<TargetLockView> locks, bool isQueuedOnWorker) =>
        session.State switch
        {
            SessionState.Completed or SessionState.Failed or SessionState.Cancelled => "nothing (the run has ended)",
            SessionState.WaitingForApproval when session.OpenApproval is { } open =>
                $"approval {open.Id}: {open.Request.Quorum}, for {session.Labels.Mention(open.Request.StepNumbers)}",
            SessionState.Paused when QuestionTracker.FindOpenQuestion(session) is { Question: var question } open =>
                $"an answer to {(open.IsRollback ? "the rollback of " : "")}{session.Labels.MentionWithName(open.Step.Number)}"
                    + (question.By is { } role ? $" from {role}" : ""),
            SessionState.Paused =>
                $"an operator action ({string.Join(", ", DirectiveRules.GetAvailableDirectives(session).Select(d => d.Directive.ToWireName()))}); paused"
                + FormatActorAndDetail(SessionViewBuilder.GetStoppedBy(session), session.Detail),
            _ when WindowRules.GetScheduledTime(session) > now => $"its start time, {session.Origin!.Window!.Describe()}",
            _ when session is { TargetsWaitUntil: not null, Placement.Kind: PlacementKind.Seeking or PlacementKind.Held } => locks.IsEmpty
                ? $"locked targets: {string.Join(", ", SessionTargetRules.GetAllLocks(session))}"
                : string.Join(", ", locks.Select(l => $"target {l.Target}, locked by run {l.HeldBySession}")),
            _ when session.Placement.Kind == PlacementKind.Seeking => session.Placement.NextTryAt > now
                ? "the next attempt to assign a worker (the previous attempt failed)"
                : ApprovalGateEvaluator.GetApprovedWorker(session) is { } approved
                    ? $"a matching worker (the step must be approved again if it runs on a worker other than {approved})"
                : "a matching worker",
            _ when session.Placement.Kind == PlacementKind.Offered =>
                $"worker {session.Placement.Worker} to acknowledge the run and pass its pre-flight checks",
            _ when session.Run is { Stop: not null } execution => $"{session.Labels.Mention(execution.Key.Step)} to stop",
            _ when session.Run is { IsInspection: true } execution => $"the preview of {session.Labels.Mention(execution.Key.Step)}",
            _ when session.Run is { Key.IsRollback: true } execution =>
                $"the rollback of {session.Labels.Mention(execution.Key.Step)} on worker {session.Placement.Worker}",
            _ when session.Run is { } execution && isQueuedOnWorker =>
                $"a free slot for {session.Labels.Mention(execution.Key.Step)} on worker {session.Placement.Worker}",
            _ when session.Run is { } execution => $"{session.Labels.Mention(execution.Key.Step)} on worker {session.Placement.Worker}",
            _ => GetNextRetryTime(session) is null ? "nothing" : $"the next retry of {session.Labels.Mention(session.Cursor)}",
        };

    /// <summary>Returns the time of the next scheduled assignment or step retry, or null if there is none.</summary>
    public static DateTimeOffset? GetNextRetryTime(Session session) => session switch
    {
        { Placement: { Kind: PlacementKind.Seeking, NextTryAt: { } next } } => next,
        { State: SessionState.Executing, Run: null } when session.Cursor <= session.Steps.Length => session.Steps[session.Cursor - 1].RetryAt,
        _ => null,
    };
}
