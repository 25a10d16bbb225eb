using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Simulation.Model;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

/// <summary>
/// Translates the commands, commits and worker frames of a simulation run into the reference model's types and passes them to the model.
/// </summary>
internal sealed class ModelFeed
{
    private readonly RunContext _run;
    private readonly ModelFleet _fleet = new();
    private readonly ModelChecker _model;
    private DateTimeOffset _hostUpSince;

    public ModelFeed(RunContext run)
    {
        _run = run;
        _model = new(_fleet, () => _run.Sight.IsSplit(_run.Time.GetUtcNow()), what => run.Violated("model", what));
    }

    public void HostStarts() => _hostUpSince = _run.Time.GetUtcNow();

    public ModelChecker.Asked Asks(SessionId session, SessionCommand command) =>
        _model.Asks(Of(session, command), command is CreateSession create ? Of(create.Plan) : null);

    /// <summary>
    /// Checks a reply against the model. Replies are not checked once a split brain has occurred: a server may respond from stale state
    /// until its next write, although the store stays correct (docs/internals/simulation.md).
    /// </summary>
    public void Answer(ModelChecker.Asked asked, SessionReply reply)
    {
        if (_run.Sight.SplitUntil > default(DateTimeOffset)) asked.Answered = true;
        else _model.Answer(asked, reply.Refusal?.Code, reply.Replayed, _run.Time.GetUtcNow() + Slack);
    }

    public void Commits(SessionCommit commit)
    {
        (_fleet.Slack, _fleet.MayCrowd) = (Slack, _run.Sight.MayCrowd(_run.Time.GetUtcNow()));
        _model.Commits(commit.Session.Value, [.. commit.Events.Select(Of)]);
    }

    public void Stores(Approval task) => _model.Stores(new()
    {
        Id = task.Request.ApprovalId.Value,
        Session = task.Request.Session.Value,
        RequestedBy = task.Request.RequestedBy,
        Steps = task.Request.StepNumbers,
        Digest = task.Request.Digest,
        Quorum = task.Request.Quorum,
        ExpiresAt = task.Request.ExpiresAt,
        State = Wire(task.State)!,
        Reason = task.Reason,
        ResolvedAt = task.ResolvedAt,
        Votes = [.. task.Votes.Select(Of)],
    });

    public void Stores(WorkerRecord record) =>
        Held(
            () => _fleet.Stored(
                record.WorkerId.Value, Wire(record.State)!, record.Registered, _hostUpSince, record.LastUnhealthyAt, _run.Time.GetUtcNow()),
            record.WorkerId.Value,
            record.LastUnhealthyAt
        );

    public void Registers(string worker, int room) => _fleet.Registers(worker, room);

    public void Heard(string worker, DateTimeOffset sent) => _fleet.Heard(worker, sent);

    public void Reports(string worker, SessionFrame frame)
    {
        var assignment = frame.AssignmentId.Value;
        _model.Reports(frame switch
        {
            AssignmentAckFrame f => new(worker, "ack", assignment, f.Accepted ? "yes" : "no"),
            PreflightFrame f => new(worker, "preflight", assignment, f.Ok ? "yes" : "no"),
            StepStartedFrame f => new(worker, "started", Key(assignment, f.StepNumber, f.Attempt, f.IsRollback), ""),
            StepOutputFrame f => new(worker, "output", Key(assignment, f.StepNumber, f.Attempt, f.IsRollback), $"{f.StreamSeq} {f.Data}"),
            StepResultFrame f => new(worker, "result", Key(assignment, f.StepNumber, f.Attempt, f.IsRollback), Word(f)),
            _ => throw new InvalidOperationException($"{frame.GetType().Name} goes down, not up"),
        });
    }

    public void Reads(SessionView view) =>
        _model.Reads(
            new()
            {
                Id = view.SessionId.Value,
                State = Wire(view.State)!,
                Reason = Wire(view.Reason),
                LastEventSeq = view.LastEventSeq,
                WorkerId = view.WorkerId?.Value,
                AssignmentRetryCount = view.AssignmentRetryCount,
                Steps =
                [
                    .. view.Steps.Select(s => new ReadStep(s.StepNumber, Wire(s.State)!, Wire(s.Reason), Wire(s.Outcome), s.Attempt, s.ExitCode)),
                ],
                Approvals =
                [
                    .. view.Approvals.Select(a => new ReadApproval(
                        a.ApprovalId.Value,
                        Wire(a.State)!,
                        a.Reason,
                        a.Quorum,
                        ModelChecker.VotesOf(a.Votes.Select(Of))
                    )),
                ],
            }
        );

    private TimeSpan Slack => _run.Sight.ClockSlack(_run.Time.GetUtcNow());

    /// <summary>Runs a model check on a worker and reports any failure as a violation, unless a split brain explains it.</summary>
    /// <param name="judgedAt">
    /// When a server last marked the worker unhealthy. That result stays in the row and may surface much later, when a drain ends.
    /// </param>
    private void Held(Action check, string whom, DateTimeOffset? judgedAt)
    {
        (_fleet.Slack, _fleet.MayCrowd) = (Slack, _run.Sight.MayCrowd(_run.Time.GetUtcNow()));
        try
        {
            check();
        }
        catch (Objection) when (_run.Sight.IsSplit(_run.Time.GetUtcNow()) || (judgedAt is { } then && _run.Sight.IsSplit(then)))
        {
            // During a split brain, two servers track the worker independently.
        }
        catch (Objection e)
        {
            _run.Violated("model", $"{whom}: {e.Message}");
        }
    }

    private static string Key(string assignment, int step, int attempt, bool isRollback) =>
        $"{assignment}/{step}/{attempt}{(isRollback ? "/rollback" : "")}";

    private static string Word(StepResultFrame f) => f.Status switch
    {
        StepOutcome.Unknown when f.Reason is StepReason.Timeout or StepReason.Cancelled or StepReason.ConnectionLost => "open",
        StepOutcome.Unknown => "unknown",
        StepOutcome.Succeeded when f.ExitCode is null or 0 => $"good {f.ExitCode}",
        _ => $"bad {f.ExitCode}",
    };

    private static ModelVote Of(ApprovalVote vote) => new(vote.By, vote.Approved, vote.Held);

    private static ModelEvent Of(StoredEvent stored)
    {
        using var payload = JsonDocument.Parse(stored.Payload);
        return new(stored.EventId, stored.EventType, stored.StepNumber, payload.RootElement.Clone(), stored.Actor, stored.CreatedAt);
    }

    private static ModelCommand Of(SessionId session, SessionCommand command)
    {
        var plain = new ModelCommand("", command.Actor.Subject, session.Value) { Held = command.Actor.Roles, Key = command.Idempotency?.Key };
        return command switch
        {
            CreateSession c => plain with { Kind = "create", Ticket = c.TicketId },
            DecideStep c => plain with
            {
                Kind = "vote",
                Step = c.StepNumber,
                Approved = c.Approved,
                ApprovalId = c.ApprovalId?.Value,
                ApproverRole = c.ApproverRole,
                Digest = c.Digest,
            },
            PauseSession c => plain with { Kind = "pause", Words = c.Reason, IsUrgent = c.When == PauseAt.Now },
            CancelSession c => plain with { Kind = "cancel", Words = c.Reason },
            RollBackSession c => plain with { Kind = "rollback", Words = c.Reason, Step = c.StepNumber },
            AnswerStep c => plain with
            {
                Kind = "answer",
                Step = c.StepNumber,
                Words = c.CouldNot ?? c.Notes,
                Answer = c.Answer,
                IsProgram = c.Actor.IsProgram,
            },
            GiveDirective c => plain with { Kind = "directive", Words = c.Reason, Directive = Wire(c.Directive) },
            _ => throw new InvalidOperationException($"the model knows no {command.GetType().Name}"),
        };
    }

    private static PlanFacts Of(SessionPlan plan) => new()
    {
        Environment = Wire(plan.Environment)!,
        ValidationMode = Wire(plan.ValidationMode)!,
        Gates = [.. plan.Gates.Select(g => new GateFacts(g.StepNumbers, g.BeforeStep, g.Quorum, g.Automatic))],
        Steps = [.. plan.Steps.Select(Of)],
    };

    private static StepFacts Of(PlannedStep step) => new()
    {
        Number = step.Number,
        Digest = step.Digest,
        ShownBy = step.Preview is null ? null : step.Number - 1,
        Verdict = Wire(step.Decision.Verdict)!,
        RollbackDigest = step.RollbackDigest,
        HasRollback = step.Rollback is not null,
        IsLocal = step.Connector is null,
        WritesOutside = !step.Writable.IsDefaultOrEmpty,
        IsAsked = step.Ask is not null,
        AnsweredWithin = step.Ask?.TimeoutSeconds,
        TakenBackWithin = step.Rollback?.Ask?.TimeoutSeconds,
        RollbackAllowed = step.RollbackDecision is { Verdict: not Verdict.Deny } && step.RollbackDigest is not null,
        RollbackOnFailure = step.Rollback is not { Conditions: { IsDefaultOrEmpty: false } conditions } || conditions.Contains("failure"),
        OnFailure = Wire(step.OnFailure)!,
        MaxRetries = step.MaxRetries,
        BackoffSeconds = step.RetryBackoffSeconds,
        TimeoutSeconds = step.TimeoutSeconds,
        RollbackTimeoutSeconds = step.Rollback?.TimeoutSeconds ?? 0,
        Group = step.Wave?.Group,
        DoneFor = step.Wave?.Hosts ?? [],
        StopAfter = step.Wave?.StopAfter ?? 1,
        Hosts = step.Hosts.IsDefault ? 0 : step.Hosts.Length,
        AtOnce = step.Rollout?.AtOnce ?? 1,
        Canary = step.Rollout?.Canary ?? 0,
        HumanForRetry = step.BlastRadius >= BlastRadius.Medium || step.Critical || step.Destructive || step.Decision.TwoKey,
        Quorum = step.Quorum,
        ExpectedExitCode = step.Expect.ExitCode,
        HasTargets = !step.Targets.IsDefaultOrEmpty,
        HasBudget = step.ActionBudget is not null,
    };

    private static string? Wire<T>(T? value)
        where T : struct, Enum => value is { } known ? JsonNamingPolicy.SnakeCaseLower.ConvertName(known.ToString()) : null;

    private static string? Wire<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());
}
