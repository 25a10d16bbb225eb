using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Builds a session's outgoing messages from its state alone. The same state yields the same message, so receivers can detect duplicates.
/// </summary>
internal static class SessionFrameFactory
{
    /// <summary>Creates the frame that assigns the session to its worker.</summary>
    public static AssignFrame CreateAssignFrame(Session session, SessionOptions options)
    {
        var plan = session.Plan;
        var assignment = session.Placement.Assignment!.Value;
        return new()
        {
            MessageId = $"{assignment}/assign",
            IdempotencyKey = assignment.Value,
            Traceparent = session.Traceparent,
            SessionId = session.Id,
            AssignmentId = assignment,
            SessionIdempotencyKey = session.IdempotencyKey,
            Attempt = session.Placement.Fence,
            TenantId = session.Tenant,
            TicketId = session.TicketId,
            EnvironmentProfile = plan.EnvironmentProfile,
            WorkerRequirements = plan.Requirements,
            RunbookSteps = plan.Steps,
            Credentials = GetCredentialIds(plan),
            SandboxProfile = plan.SandboxProfile,
            AckWithinMs = (int)options.AckTimeout.TotalMilliseconds,
            PlanDigest = plan.Digest,
            RunbookId = plan.RunbookId,
            RunbookVersion = plan.RunbookVersion,
            RunbookDigest = plan.RunbookDigest,
            ValidationMode = plan.ValidationMode,
            Requester = plan.Steps.Any(step => step.WorkerTarget is not null || KubeStepRules.NeedsRequester(step)) ? session.RequestedBy : null,
        };
    }

    /// <summary>Creates the frame for the dispatched step or rollback command.</summary>
    public static CommandFrame CreateCommandFrame(Session session, Run execution)
    {
        var step = ItemBinder.GetRunningStep(session, execution.Key.Step);
        var isItem = !ItemFold.ListRunning(session.Steps[step.Number - 1]).IsEmpty;
        var estimate = PreviewFold.FindRunningEstimate(session);
        step = estimate?.ApplyTo(step) ?? step;
        var isRollback = execution.Key.IsRollback;
        var command = isRollback ? step.Rollback!.Command : step.Command;
        var timeout = isRollback ? step.Rollback!.TimeoutSeconds : step.TimeoutSeconds;
        var approvals = isRollback || execution.IsInspection
            ? []
            : ApprovalGateEvaluator.GetCoveringApprovals(session, execution.Key.Step, execution.Key.Attempt);
        var values = isRollback ? StepDataFold.GetRollbackValues(session, step) : isItem ? step.Values : session.Steps[step.Number - 1].Values;
        var key = $"{execution.Key.Assignment}/{execution.Key.Step}/{execution.Key.Attempt}{(isRollback ? "/rollback" : "")}";
        return new()
        {
            MessageId = key,
            IdempotencyKey = key,
            Traceparent = session.Traceparent,
            SessionId = session.Id,
            AssignmentId = execution.Key.Assignment,
            SessionIdempotencyKey = session.IdempotencyKey,
            StepNumber = execution.Key.Step,
            Attempt = execution.Key.Attempt,
            Command = command,
            Args = new(timeout, step.WorkingDirectory, command.Shell),
            ApprovalToken = approvals.IsEmpty ? null : ComputeApprovalToken(session, execution, step),
            Rollback = !isRollback && step.Rollback is { } action ? new(action.Command, action.Conditions.IsDefault ? [] : action.Conditions) : null,
            Digest = isRollback ? step.RollbackDigest! : step.Digest,
            TimeoutS = timeout,
            IsRollback = isRollback,
            IsItem = isItem,
            Values = values.IsEmpty ? default : values,
            HostValues = step.HostValues,
            ShellState = step.Terminal?.State ?? default,
            ShellChanges = isRollback ? step.Terminal?.Changes ?? default : default,
            Hosts = StepHostFold.SelectHostsForCommand(session, step, isRollback),
            AcceptedConflictId = isRollback ? RollbackConflictRules.FindAcceptedId(session, step.Number) : null,
            Hold = ShouldHoldCommand(session, execution),
            ChangeScope = HostChangeRules.CreateScope(session, step, isRollback),
            Estimate = estimate,
            ApprovalRequestedAt = InstalledSourceRules.FindRequestTime(session, step, execution),
            ApprovedSessions = isRollback ? default : PreviewFold.FindShownSessions(session, step),
        };
    }

    private static string ComputeApprovalToken(Session session, Run execution, PlannedStep step) => ApprovalBinding.ComputeToken(
        session.Tenant, session.Id, session.Placement.Worker!.Value, execution.Key.Step, execution.Key.Attempt, step.Digest, step.Decision.Revision);

    /// <summary>
    /// Returns whether the worker must not start the command on more hosts because a pause is pending. In a rolling update, a pause after
    /// the current hosts lets their steps finish.
    /// </summary>
    public static bool ShouldHoldCommand(Session session, Run execution)
    {
        if (execution.MustNotStart) return true;
        return session is { PauseRequested: not null, Placement.StopsBetweenHosts: true } && !execution.Key.IsRollback
            && !(session.PausesAfterHost && session.Plan.FindRoundForStep(execution.Key.Step) is not null);
    }

    /// <summary>
    /// Creates a frame that stops <paramref name="step"/>. If no step is given, the frame ends the assignment and the worker discards its
    /// state.
    /// </summary>
    public static CancelFrame CreateCancelFrame(Session session, AssignmentId assignment, string reason, int? step = null) => new()
    {
        MessageId = $"{assignment}/cancel{(step is { } number ? $"/{number}" : "")}",
        IdempotencyKey = $"{assignment}/cancel{(step is { } n ? $"/{n}" : "")}",
        Traceparent = session.Traceparent,
        SessionId = session.Id,
        AssignmentId = assignment,
        SessionIdempotencyKey = session.IdempotencyKey,
        Reason = reason,
        StepNumber = step,
        KeepFiles = step is null
            && session is { Ended: false, Former: { Failure: null, Placement.Assignment: { } former } }
            && former == assignment,
    };

    /// <summary>Creates the request for a worker, using the next fencing token.</summary>
    public static DispatchRequest CreateDispatchRequest(Session session) => new()
    {
        Session = session.Id,
        Tenant = session.Tenant,
        Environment = session.Plan.Environment,
        Requirements = session.Plan.Requirements,
        SandboxProfile = session.Plan.SandboxProfile,
        Assignment = AssignmentId.ForSession(session.Id, session.Fence + 1),
        InProcess = !session.UseWorkers,
        Avoid = session.Avoid,
        QueuedAt = session.Placement.Since,
        ApprovedFor = FindPreferredWorker(session),
        AwaitsUpgrade = session.Former?.Placement is { IsOutdated: true } former && former.Worker == FindPreferredWorker(session),
        Segment = SegmentRules.FindRequiredSegment(session.Plan.Steps) ?? session.Placement.Move?.Segment,
        Targets = WorkerMoveRules.ListTargets(session),
        Candidates = session.Placement.Move is { Candidates.IsEmpty: false } move ? move.Candidates : default,
        AffinityKey = session.ParentId is { } parent && session.Plan.Steps.Any(step => !step.Hosts.IsDefaultOrEmpty)
            ? $"{parent}/{session.RequestedBy}"
            : null,
    };

    private static WorkerId? FindPreferredWorker(Session session) =>
        session.Placement.Move is null ? ApprovalGateEvaluator.GetApprovedWorker(session) ?? FindWorkerWithFiles(session) : null;

    /// <summary>
    /// Returns the worker that has the files of a notebook's earlier blocks, or of the steps that ran before its upgrade, unless it has already
    /// failed this session.
    /// </summary>
    private static WorkerId? FindWorkerWithFiles(Session session)
    {
        var worker = session switch
        {
            { Plan.Steps: [{ Terminal.Worker: { } notebookWorker }] } => notebookWorker,
            { Former.Placement: { IsOutdated: true } former }
                when session.Steps.Any(step => step.Settled.Any(run => run.Assignment == former.Assignment)) => former.Worker,
            _ => null,
        };
        return worker is { } id && !session.Avoid.Contains(id) ? id : null;
    }

    /// <summary>Returns the grain key of the session's dispatcher.</summary>
    public static string GetDispatcherKey(Session session) => DispatchKeys.ForEnvironment(session.Tenant, session.Plan.Environment);

    private static ImmutableArray<string> GetCredentialIds(SessionPlan plan)
    {
        ImmutableArray<string> ids = [];
        foreach (var step in plan.Steps)
            foreach (var use in step.Credentials)
                if (!ids.Contains(use.Id)) ids = ids.Add(use.Id);
        return ids;
    }
}
