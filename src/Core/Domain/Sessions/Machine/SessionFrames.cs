using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Builds a session's outgoing messages from its state alone. The same state yields the same message, so receivers can detect duplicates.
/// </summary>
internal static class SessionFrames
{
    /// <summary>Creates the frame that assigns the session to its worker.</summary>
    public static AssignFrame Assign(Session session, SessionOptions options)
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
            Credentials = Credentials(plan),
            SandboxProfile = plan.SandboxProfile,
            AckWithinMs = (int)options.AckTimeout.TotalMilliseconds,
            PlanDigest = plan.Digest,
            RunbookId = plan.RunbookId,
            RunbookVersion = plan.RunbookVersion,
            RunbookDigest = plan.RunbookDigest,
            ValidationMode = plan.ValidationMode,
        };
    }

    /// <summary>Creates the frame for the dispatched step or rollback command.</summary>
    public static CommandFrame Command(Session session, Run run)
    {
        var step = session.Plan.Steps[run.Key.Step - 1];
        var rollback = run.Key.IsRollback;
        var command = rollback ? step.Rollback!.Command : step.Command;
        var timeout = rollback ? step.Rollback!.TimeoutSeconds : step.TimeoutSeconds;
        var approvals = rollback ? [] : Gates.Behind(session, run.Key.Step, run.Key.Attempt);
        var values = rollback ? StepDataFold.RollbackValues(session, step) : session.Steps[run.Key.Step - 1].Values;
        var key = $"{run.Key.Assignment}/{run.Key.Step}/{run.Key.Attempt}{(rollback ? "/rollback" : "")}";
        return new()
        {
            MessageId = key,
            IdempotencyKey = key,
            Traceparent = session.Traceparent,
            SessionId = session.Id,
            AssignmentId = run.Key.Assignment,
            SessionIdempotencyKey = session.IdempotencyKey,
            StepNumber = run.Key.Step,
            Attempt = run.Key.Attempt,
            Command = command,
            Args = new(timeout, step.WorkingDirectory, command.Shell),
            ApprovalToken = approvals.IsEmpty
                ? null
                : ApprovalBinding.Token(
                    session.Tenant,
                    session.Id,
                    session.Placement.Worker!.Value,
                    run.Key.Step,
                    run.Key.Attempt,
                    step.Digest,
                    step.Decision.Revision
                ),
            Rollback = !rollback && step.Rollback is { } action ? new(action.Command, action.Conditions.IsDefault ? [] : action.Conditions) : null,
            Digest = rollback ? step.RollbackDigest! : step.Digest,
            TimeoutS = timeout,
            IsRollback = rollback,
            Values = values.IsEmpty ? default : values,
            HostValues = step.HostValues,
            Hosts = StepHostFold.Of(session, step, rollback),
            Hold = IsHeld(session, run),
        };
    }

    /// <summary>
    /// Returns whether the worker must not start the command on more hosts because a pause is pending. In a rolling update, a pause after
    /// the current hosts lets their steps finish.
    /// </summary>
    public static bool IsHeld(Session session, Run run) =>
        session is { PauseRequested: not null, Placement.StopsBetweenHosts: true } && !run.Key.IsRollback
        && !(session.PausesAfterHost && session.Plan.RoundOf(run.Key.Step) is not null);

    /// <summary>
    /// Creates a frame that stops <paramref name="step"/>. If no step is given, the frame ends the assignment and the worker discards its
    /// state.
    /// </summary>
    public static CancelFrame Cancel(Session session, AssignmentId assignment, string reason, int? step = null) => new()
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
    public static DispatchRequest Request(Session session) => new()
    {
        Session = session.Id,
        Tenant = session.Tenant,
        Environment = session.Plan.Environment,
        Requirements = session.Plan.Requirements,
        SandboxProfile = session.Plan.SandboxProfile,
        Assignment = AssignmentId.For(session.Id, session.Fence + 1),
        InProcess = !session.UseWorkers,
        Avoid = session.Avoid,
        QueuedAt = session.Placement.Since,
        ApprovedFor = Gates.ApprovedWorker(session),
    };

    /// <summary>Returns the grain key of the session's dispatcher.</summary>
    public static string DispatchKey(Session session) => DispatchKeys.Of(session.Tenant, session.Plan.Environment);

    private static ImmutableArray<string> Credentials(SessionPlan plan)
    {
        ImmutableArray<string> ids = [];
        foreach (var step in plan.Steps)
            foreach (var use in step.Credentials)
                if (!ids.Contains(use.Id)) ids = ids.Add(use.Id);
        return ids;
    }
}
