using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Simulation.Model;
using Cavra.Actors.Workers.Channel;
using Objection = Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Translates the commands, commits and worker frames of a simulation run into the reference model's types and passes them to the model.
/// </summary>
internal sealed class ReferenceModelAdapter
{
    private readonly SimulationContext _run;
    private readonly WorkerFleetModel _fleet = new();
    private readonly ReferenceModelChecker _model;
    private DateTimeOffset _serverUpSince;

    public ReferenceModelAdapter(SimulationContext run)
    {
        _run = run;
        _model = new(_fleet, () => _run.GroundTruth.IsSplitBrain(_run.Time.GetUtcNow()), ReportObjection);
    }

    public void OnServerStarted() => _serverUpSince = _run.Time.GetUtcNow();

    public ReferenceModelChecker.TrackedRequest OnCommandSent(SessionId session, SessionCommand command) =>
        _model.TrackRequest(ToModelCommand(session, command), command is CreateSession create ? ToPlanFacts(create.Plan) : null);

    /// <summary>
    /// Checks a reply against the model. Replies are not checked once a split brain has occurred: a server may respond from stale state
    /// until its next write, although the store stays correct (docs/internals/simulation.md).
    /// </summary>
    public void OnReplyReceived(ReferenceModelChecker.TrackedRequest request, SessionReply reply)
    {
        if (_run.GroundTruth.SplitUntil > default(DateTimeOffset)) request.HasReply = true;
        else _model.CheckReply(request, reply.Refusal?.Code, reply.Replayed, _run.Time.GetUtcNow() + Slack);
    }

    public void OnSessionCommitted(SessionCommit commit)
    {
        if (HasStopped) return;
        (_fleet.ClockTolerance, _fleet.CanOverbook) = (Slack, _run.GroundTruth.CanOverbookWorkers(_run.Time.GetUtcNow()));
        _model.CheckCommit(commit.Session.Value, [.. commit.Events.Select(ToModelEvent)]);
    }

    public void OnApprovalStored(Approval task) => _model.CheckStoredTask(new()
    {
        Id = task.Request.ApprovalId.Value,
        Session = task.Request.Session.Value,
        RequestedBy = task.Request.RequestedBy,
        Steps = task.Request.StepNumbers,
        Digest = task.Request.Digest,
        Quorum = task.Request.Quorum,
        RequestedAt = task.Request.RequestedAt,
        ExpiresAt = task.Request.ExpiresAt,
        State = ToWireName(task.State)!,
        Reason = task.Reason,
        ResolvedAt = task.ResolvedAt,
        Votes = [.. task.Votes.Select(ToModelVote)],
    });

    public void OnWorkerStored(WorkerRecord record) =>
        RunWorkerCheck(
            () => _fleet.CheckStoredWorker(
                record.WorkerId.Value, ToWireName(record.State)!, record.Registered, _serverUpSince, record.LastUnhealthyAt, _run.Time.GetUtcNow()),
            record.WorkerId.Value,
            record.LastUnhealthyAt
        );

    public void OnWorkerRegistered(string worker, int capacity) => _fleet.RecordRegistration(worker, capacity);

    public void OnHeartbeat(string worker, DateTimeOffset sentAt) => _fleet.RecordHeartbeat(worker, sentAt);

    public void OnWorkerFrame(string worker, SessionFrame frame)
    {
        var assignment = frame.AssignmentId.Value;
        _model.RecordWorkerReport(frame switch
        {
            AssignmentAckFrame f => new(worker, "ack", assignment, f.Accepted ? "yes" : "no"),
            PreflightFrame f => new(worker, "preflight", assignment, f.Ok ? "yes" : "no"),
            StepStartedFrame f => new(worker, "started", FormatAttemptKey(assignment, f.StepNumber, f.Attempt, f.IsRollback), ""),
            StepOutputFrame f => new(worker, "output", FormatAttemptKey(assignment, f.StepNumber, f.Attempt, f.IsRollback), $"{f.StreamSeq} {f.Data}"),
            StepResultFrame f => new(worker, "result", FormatAttemptKey(assignment, f.StepNumber, f.Attempt, f.IsRollback), FormatOutcome(f)),
            _ => throw new InvalidOperationException($"{frame.GetType().Name} goes down, not up"),
        });
    }

    public void OnSessionRead(SessionView view) =>
        _model.CheckFinalRead(
            new()
            {
                Id = view.SessionId.Value,
                State = ToWireName(view.State)!,
                Reason = ToWireName(view.Reason),
                LastEventSeq = view.LastEventSeq,
                WorkerId = view.WorkerId?.Value,
                AssignmentRetryCount = view.AssignmentRetryCount,
                Steps =
                [
                    .. view.Steps.Select(s =>
                        new ObservedStep(s.StepNumber, ToWireName(s.State)!, ToWireName(s.Reason), ToWireName(s.Outcome), s.Attempt, s.ExitCode)),
                ],
                Approvals =
                [
                    .. view.Approvals.Select(a => new ObservedApproval(
                        a.ApprovalId.Value,
                        ToWireName(a.State)!,
                        a.Reason,
                        a.Quorum,
                        ReferenceModelChecker.FormatVotes(a.Votes.Select(ToModelVote))
                    )),
                ],
            }
        );

    /// <summary>The model's history cannot go back, so only the invariants are checked after the database has lost commits.</summary>
    public bool HasStopped => _run.GroundTruth.CommitsLostAt is not null || _run.Scope.HasFlowSteps;

    private TimeSpan Slack => _run.GroundTruth.GetClockTolerance(_run.Time.GetUtcNow());

    private void ReportObjection(string description)
    {
        if (!HasStopped) _run.ReportViolation("model", description);
    }

    /// <summary>Runs a model check on a worker and reports any failure as a violation, unless a split brain explains it.</summary>
    /// <param name="markedUnhealthyAt">
    /// When a server last marked the worker unhealthy. That result stays in the row and may surface much later, when a drain ends.
    /// </param>
    private void RunWorkerCheck(Action check, string workerId, DateTimeOffset? markedUnhealthyAt)
    {
        (_fleet.ClockTolerance, _fleet.CanOverbook) = (Slack, _run.GroundTruth.CanOverbookWorkers(_run.Time.GetUtcNow()));
        try
        {
            check();
        }
        catch (Objection) when (_run.GroundTruth.IsSplitBrain(_run.Time.GetUtcNow())
            || (markedUnhealthyAt is { } markedAt && _run.GroundTruth.IsSplitBrain(markedAt)))
        {
            // During a split brain, two servers track the worker independently.
        }
        catch (Objection e)
        {
            ReportObjection($"{workerId}: {e.Message}");
        }
    }

    private static string FormatAttemptKey(string assignment, int step, int attempt, bool isRollback) =>
        $"{assignment}/{step}/{attempt}{(isRollback ? "/rollback" : "")}";

    private static string FormatOutcome(StepResultFrame result) => result.Status switch
    {
        StepOutcome.Unknown when result.Reason is StepReason.Timeout or StepReason.Cancelled or StepReason.ConnectionLost => "open",
        StepOutcome.Unknown => "unknown",
        StepOutcome.Succeeded when result.ExitCode is null or 0 => $"good {result.ExitCode}",
        _ => $"bad {result.ExitCode}",
    };

    private static ModelVote ToModelVote(ApprovalVote vote) => new(vote.By, vote.Approved, vote.Held, vote.At);

    private static ModelEvent ToModelEvent(StoredEvent stored)
    {
        using var payload = JsonDocument.Parse(stored.Payload);
        return new(stored.EventId, stored.EventType, stored.StepNumber, payload.RootElement.Clone(), stored.Actor, stored.CreatedAt);
    }

    private static ModelCommand ToModelCommand(SessionId session, SessionCommand command)
    {
        var common = new ModelCommand("", command.Actor.Subject, session.Value) { Roles = command.Actor.Roles, Key = command.Idempotency?.Key };
        return command switch
        {
            CreateSession c => common with { Kind = "create", Ticket = c.TicketId },
            DecideStep c => common with
            {
                Kind = "vote",
                Step = c.StepNumber,
                Approved = c.Approved,
                ApprovalId = c.ApprovalId?.Value,
                ApproverRole = c.ApproverRole,
                Digest = c.Digest,
            },
            PauseSession c => common with { Kind = "pause", Reason = c.Reason, IsUrgent = c.When == PauseAt.Now },
            CancelSession c => common with { Kind = "cancel", Reason = c.Reason },
            RollBackSession c => common with { Kind = "rollback", Reason = c.Reason, Step = c.StepNumber },
            AnswerStep c => common with
            {
                Kind = "answer",
                Step = c.StepNumber,
                Reason = c.CouldNot ?? c.Notes,
                Answer = c.Answer,
                IsProgram = c.Actor.IsProgram,
            },
            GiveDirective c => common with { Kind = "directive", Reason = c.Reason, Directive = ToWireName(c.Directive) },
            _ => throw new InvalidOperationException($"the model knows no {command.GetType().Name}"),
        };
    }

    private static ModelPlan ToPlanFacts(SessionPlan plan) => new()
    {
        Environment = ToWireName(plan.Environment)!,
        ValidationMode = ToWireName(plan.ValidationMode)!,
        Gates = [.. plan.Gates.Select(g => new ModelPlannedGate(g.StepNumbers, g.BeforeStep, g.Quorum, g.Automatic))],
        Steps = [.. plan.Steps.Select(ToStepFacts)],
    };

    private static ModelPlannedStep ToStepFacts(PlannedStep step) => new()
    {
        Number = step.Number,
        Digest = step.Digest,
        PreviewStep = step.Preview is null ? null : step.Number - 1,
        Verdict = ToWireName(step.Decision.Verdict)!,
        RollbackDigest = step.RollbackDigest,
        HasRollback = step.Rollback is not null,
        IsIrreversible = step is { Irreversible: true, Rollback: null },
        IsLocal = step.Connector is null,
        WritesOutside = !step.Writable.IsDefaultOrEmpty,
        IsManual = step.Ask is not null,
        AnswerTimeoutSeconds = step.Ask?.TimeoutSeconds,
        ManualRollbackTimeoutSeconds = step.Rollback?.Ask?.TimeoutSeconds,
        RollbackAllowed = step.RollbackDecision is { Verdict: not Verdict.Deny } && step.RollbackDigest is not null,
        RollbackOnFailure = step.Rollback is not { Conditions: { IsDefaultOrEmpty: false } conditions } || conditions.Contains("failure"),
        OnFailure = ToWireName(step.OnFailure)!,
        MaxRetries = step.MaxRetries,
        BackoffSeconds = step.RetryBackoffSeconds,
        TimeoutSeconds = step.TimeoutSeconds,
        RollbackTimeoutSeconds = step.Rollback?.TimeoutSeconds ?? 0,
        Group = step.Wave?.Group,
        GroupHosts = step.Wave?.Hosts ?? [],
        StopAfter = step.Wave?.StopAfter ?? 1,
        HostCount = step.Hosts.IsDefault ? 0 : step.Hosts.Length,
        MaxParallel = step.Rollout?.AtOnce ?? 1,
        Canary = step.Rollout?.Canary ?? 0,
        RetryRequiresApproval = step.BlastRadius >= BlastRadius.Medium || step.Critical || step.Destructive || step.Decision.TwoKey,
        Quorum = step.Quorum,
        ExpectedExitCode = step.Expect.ExitCode,
        HasTargets = !step.Targets.IsDefaultOrEmpty,
        HasBudget = step.ActionBudget is not null,
    };

    private static string? ToWireName<T>(T? value)
        where T : struct, Enum => value is { } known ? JsonNamingPolicy.SnakeCaseLower.ConvertName(known.ToString()) : null;

    private static string? ToWireName<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());
}
