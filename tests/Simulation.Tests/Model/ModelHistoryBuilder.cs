using System.Text.Json.Nodes;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// Builds a scripted event history and feeds it to the model, which must accept valid histories and report violations for invalid ones.
/// </summary>
internal sealed class ModelHistoryBuilder
{
    public static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private readonly List<ModelEvent> _pendingEvents = [];
    private readonly List<string> _violations = [];
    private readonly WorkerFleetModel _fleet = new();
    private long _lastEventId;

    public ModelHistoryBuilder(ModelPlan plan)
    {
        Plan = plan;
        Model = new(_fleet, () => false, _violations.Add);
        _fleet.RecordRegistration("w1", 2);
        _fleet.RecordRegistration("w2", 2);
        _fleet.RecordHeartbeat("w1", Noon);
    }

    public ModelPlan Plan { get; }

    public ReferenceModelChecker Model { get; }

    public WorkerFleetModel Fleet => _fleet;

    public IReadOnlyList<string> Violations => _violations;

    public DateTimeOffset Now { get; private set; } = Noon;

    public ReferenceModelChecker.TrackedRequest? LastCommand { get; private set; }

    public static ModelPlan CreatePlan(int stepCount, Func<ModelPlannedStep, ModelPlannedStep>? configure = null) =>
        new()
        {
            Steps =
            [
                .. Enumerable
                    .Range(1, stepCount)
                    .Select(n => new ModelPlannedStep
                    {
                        Number = n,
                        Digest = $"d{n}",
                        RollbackDigest = $"r{n}",
                    })
                    .Select(s => configure?.Invoke(s) ?? s),
            ],
        };

    public static ModelPlan CreatePlanWithRollbacks(int stepCount, string onFailure = "rollback") =>
        CreatePlan(stepCount, s => s with { HasRollback = true, OnFailure = onFailure });

    public static ModelPlan CreateGatedPlan(int stepCount, string quorum = "1 of approver") =>
        CreatePlan(stepCount) with
        {
            Gates = [.. Enumerable.Range(1, stepCount).Select(n => new ModelPlannedGate([n], n, quorum, false))],
        };

    public ModelHistoryBuilder AdvanceSeconds(double seconds)
    {
        Now += TimeSpan.FromSeconds(seconds);
        return this;
    }

    /// <summary>Adds an event to the batch that the next <see cref="CommitEvents"/> sends to the model.</summary>
    public ModelHistoryBuilder AddEvent(string type, object payload, int? step = null, string actor = "system", long? id = null)
    {
        var json = JsonSerializer.SerializeToElement(payload);
        _pendingEvents.Add(new(id ?? ++_lastEventId, type, step, json, actor, Now));
        if (id is { } given)
            _lastEventId = given;
        return this;
    }

    public ModelHistoryBuilder CommitEvents()
    {
        Model.CheckCommit(1, [.. _pendingEvents]);
        _pendingEvents.Clear();
        return this;
    }

    public ModelHistoryBuilder SendCommand(string kind, string actor = "olga", Func<ModelCommand, ModelCommand>? configure = null, ModelPlan? plan = null)
    {
        var command = new ModelCommand(kind, actor, 1)
        {
            Roles = ["operator", "approver"],
            Ticket = kind == "create" ? "INC-1" : null,
            Reason = "why",
        };
        LastCommand = Model.TrackRequest(configure?.Invoke(command) ?? command, plan);
        return this;
    }

    public ModelHistoryBuilder RespondToCommand(string? refusalCode, bool replayed = false)
    {
        Model.CheckReply(LastCommand!, refusalCode, replayed, Now);
        return this;
    }

    public ModelHistoryBuilder SendWorkerReport(string kind, string attemptKey, string content, string worker = "w1")
    {
        Model.RecordWorkerReport(new(worker, kind, attemptKey, content));
        return this;
    }

    public string FormatTimeFromNow(double seconds = 0) =>
        (Now + TimeSpan.FromSeconds(seconds)).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    // Events of a typical session.

    public ModelHistoryBuilder CreateSession() =>
        SendCommand("create", plan: Plan)
            .AddEvent(
                "session.created",
                new
                {
                    ticket_id = "INC-1",
                    requested_by = "olga",
                    step_count = Plan.Steps.Length,
                },
                actor: "olga"
            )
            .AddEvent(
                "session.queued",
                new
                {
                    from = (string?)null,
                    to = "queued",
                    reason = (string?)null,
                    give_up_at = FormatTimeFromNow(1800),
                },
                actor: "olga"
            );

    public ModelHistoryBuilder AssignWorker(string worker = "w1", int fence = 1, string? to = "assigning_worker") =>
        AddEvent(
            "session.assigned",
            new
            {
                from = to is null ? null : "queued",
                to,
                reason = (string?)null,
                worker_id = worker,
                assignment_id = $"asg-1-{fence}",
                attempt = fence,
                ack_by = FormatTimeFromNow(5),
            }
        );

    public ModelHistoryBuilder AddPolicyDecision(
        int step, string from, int attempt = 1, string[]? approvals = null, string? digest = null, int fence = 1) =>
        AddEvent(
            "policy.decided",
            new
            {
                from = from == "executing" ? null : from,
                to = from == "executing" ? null : "executing",
                verdict = "allow",
                attempt,
                digest = digest ?? $"d{step}",
                assignment_id = $"asg-1-{fence}",
                result_by = FormatTimeFromNow(90),
                approvals = approvals ?? [],
            },
            step,
            actor: from == "assigning_worker" ? "worker:w1" : "system"
        );

    /// <summary>
    /// Adds the history up to the first dispatched command: the session is created and assigned, and its preflight check passes.
    /// </summary>
    public ModelHistoryBuilder AdvanceToFirstCommand() => CreateSession().AssignWorker().CommitEvents().SendWorkerReport("preflight", "asg-1-1", "yes").AdvanceSeconds(1).AddPolicyDecision(1, "assigning_worker").CommitEvents();

    /// <summary>Adds the history up to the approval request for the first step.</summary>
    public ModelHistoryBuilder AdvanceToFirstGate() =>
        CreateSession().AssignWorker().CommitEvents().SendWorkerReport("preflight", "asg-1-1", "yes").AdvanceSeconds(1).RequestApproval(1).CommitEvents();

    public ModelHistoryBuilder RequestApproval(
        int ordinal,
        int step = 1,
        int attempt = 1,
        string? quorum = null,
        string? digest = null,
        string from = "assigning_worker",
        string? escalatedFrom = null
    ) =>
        AddEvent(
            "approval.requested",
            new
            {
                from = from == "waiting_for_approval" ? null : from,
                to = from == "waiting_for_approval" ? null : "waiting_for_approval",
                approval_id = $"appr-1-{ordinal}",
                step_numbers = new[] { step },
                attempts = new[] { attempt },
                digest = digest ?? $"g{step}.{attempt}",
                quorum = quorum ?? Plan.Gates.FirstOrDefault()?.Quorum ?? "1 of approver",
                expires_at = FormatTimeFromNow(1800),
                escalated_from = escalatedFrom,
            },
            step
        );

    public ModelApprovalTask CreateApprovalTask(string state = "notified", params ModelVote[] votes) =>
        new()
        {
            Id = "appr-1-1",
            Session = 1,
            RequestedBy = "olga",
            Steps = [1],
            Digest = "g1.1",
            Quorum = Plan.Gates[0].Quorum,
            ExpiresAt = Noon + TimeSpan.FromSeconds(1801),
            State = state,
            ResolvedAt = Now,
            Votes = [.. votes],
        };

    public ModelHistoryBuilder StoreApprovalTask(ModelApprovalTask task)
    {
        Model.CheckStoredTask(task);
        return this;
    }

    public static ModelVote CreateApprovalVote(string by, params string[] roles) => new(by, true, roles.Length == 0 ? ["approver"] : [.. roles]);

    public static ModelVote CreateRejectionVote(string by) => new(by, false, ["approver"]);

    public ModelHistoryBuilder AddVoteEvent(string by, bool approved = true, string[]? roles = null) =>
        AddEvent(
            "approval.vote",
            AddApprovalFields(
                new JsonObject
                {
                    ["by"] = by,
                    ["approved"] = approved,
                    ["held"] = JsonSerializer.SerializeToNode(roles ?? ["approver"]),
                }
            ),
            1,
            by
        );

    public ModelHistoryBuilder AddApprovalResolvedEvent(string by, bool approved = true) =>
        AddEvent(
            "approval.resolved",
            AddApprovalFields(
                new JsonObject
                {
                    ["from"] = approved ? "waiting_for_approval" : null,
                    ["to"] = approved ? "executing" : null,
                    ["approved"] = approved,
                    ["automatic"] = false,
                    ["attempts"] = new JsonArray(1),
                    ["decided_by"] = by,
                }
            ),
            1,
            by
        );

    private static JsonObject AddApprovalFields(JsonObject payload)
    {
        payload["approval_id"] = "appr-1-1";
        payload["step_numbers"] = new JsonArray(1);
        payload["digest"] = "g1.1";
        payload["quorum"] = "1 of approver";
        return payload;
    }

    public ModelHistoryBuilder StartStep(int step = 1, int attempt = 1) => AddEvent("execution.step.started", new { attempt }, step, "worker:w1");

    public ModelHistoryBuilder CompleteStep(int step = 1, int attempt = 1, int exitCode = 0) =>
        AddEvent(
            "execution.step.completed",
            new
            {
                attempt,
                exit_code = exitCode,
                outcome = "succeeded",
            },
            step,
            "worker:w1"
        );

    public ModelHistoryBuilder FailStep(int step = 1, int attempt = 1, string reason = "exit_code", string outcome = "failed", int? exitCode = 1) =>
        AddEvent(
            "execution.step.failed",
            new
            {
                attempt,
                exit_code = exitCode,
                outcome,
                reason,
            },
            step,
            "worker:w1"
        );

    public ModelHistoryBuilder AddStateTransition(
        string type,
        string from,
        string to,
        string? reason = null,
        object? extraFields = null,
        string actor = "system",
        string? detail = null
    )
    {
        var payload = (JsonObject)JsonSerializer.SerializeToNode(extraFields ?? new { })!;
        payload["from"] = from;
        payload["to"] = to;
        payload["reason"] = reason;
        if (detail is not null)
            payload["detail"] = detail;
        return AddEvent(type, payload, actor: actor);
    }

    public ModelHistoryBuilder StartRollback(int step, int[] stepNumbers, string then = "fail", string? cause = "step_failed", string? from = "executing") =>
        this.AddEvent(
                "policy.decided",
                new
                {
                    is_rollback = true,
                    verdict = "allow",
                    attempt = 1,
                    digest = $"r{step}",
                    assignment_id = "asg-1-1",
                    result_by = FormatTimeFromNow(60),
                },
                step,
                "worker:w1"
            )
            .AddEvent(
                "execution.rollback.started",
                new
                {
                    from,
                    to = from is null ? null : "rollback",
                    reason = from is null ? null : cause,
                    attempt = 1,
                    step_numbers = stepNumbers,
                    then,
                    cause,
                },
                step,
                "worker:w1"
            );

    public ModelHistoryBuilder CompleteRollback(int step, string outcome = "succeeded") =>
        AddEvent(
            "execution.rollback.completed",
            new
            {
                attempt = 1,
                outcome,
                exit_code = 0,
            },
            step,
            "worker:w1"
        );
}
