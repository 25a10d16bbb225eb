using System.Text.Json.Nodes;

namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// Builds a scripted event history and feeds it to the model, which must accept valid histories and report violations for invalid ones.
/// </summary>
internal sealed class Story
{
    public static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private readonly List<ModelEvent> _commit = [];
    private readonly List<string> _objections = [];
    private readonly ModelFleet _fleet = new();
    private long _last;

    public Story(PlanFacts plan)
    {
        Plan = plan;
        Model = new(_fleet, () => false, _objections.Add);
        _fleet.Registers("w1", 2);
        _fleet.Registers("w2", 2);
        _fleet.Heard("w1", Noon);
    }

    public PlanFacts Plan { get; }

    public ModelChecker Model { get; }

    public ModelFleet Fleet => _fleet;

    public IReadOnlyList<string> Objections => _objections;

    public DateTimeOffset Now { get; private set; } = Noon;

    public ModelChecker.Asked? LastAsked { get; private set; }

    public static PlanFacts Steps(int count, Func<StepFacts, StepFacts>? each = null) =>
        new()
        {
            Steps =
            [
                .. Enumerable
                    .Range(1, count)
                    .Select(n => new StepFacts
                    {
                        Number = n,
                        Digest = $"d{n}",
                        RollbackDigest = $"r{n}",
                    })
                    .Select(s => each?.Invoke(s) ?? s),
            ],
        };

    public static PlanFacts Undoable(int count, string onFailure = "rollback") =>
        Steps(count, s => s with { HasRollback = true, OnFailure = onFailure });

    public static PlanFacts Gated(int count, string quorum = "1 of approver") =>
        Steps(count) with
        {
            Gates = [.. Enumerable.Range(1, count).Select(n => new GateFacts([n], n, quorum, false))],
        };

    public Story After(double seconds)
    {
        Now += TimeSpan.FromSeconds(seconds);
        return this;
    }

    /// <summary>Adds an event to the batch that the next <see cref="Commit"/> sends to the model.</summary>
    public Story Event(string type, object payload, int? step = null, string actor = "system", long? id = null)
    {
        var json = JsonSerializer.SerializeToElement(payload);
        _commit.Add(new(id ?? ++_last, type, step, json, actor, Now));
        if (id is { } given)
            _last = given;
        return this;
    }

    public Story Commit()
    {
        Model.Commits(1, [.. _commit]);
        _commit.Clear();
        return this;
    }

    public Story Ask(string kind, string actor = "olga", Func<ModelCommand, ModelCommand>? more = null, PlanFacts? plan = null)
    {
        var command = new ModelCommand(kind, actor, 1)
        {
            Held = ["operator", "approver"],
            Ticket = kind == "create" ? "INC-1" : null,
            Words = "why",
        };
        LastAsked = Model.Asks(more?.Invoke(command) ?? command, plan);
        return this;
    }

    public Story Answered(string? code, bool replayed = false)
    {
        Model.Answer(LastAsked!, code, replayed, Now);
        return this;
    }

    public Story Tell(string kind, string run, string word, string worker = "w1")
    {
        Model.Reports(new(worker, kind, run, word));
        return this;
    }

    public string At(double seconds = 0) =>
        (Now + TimeSpan.FromSeconds(seconds)).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    // Events of a typical session.

    public Story Created() =>
        Ask("create", plan: Plan)
            .Event(
                "session.created",
                new
                {
                    ticket_id = "INC-1",
                    requested_by = "olga",
                    step_count = Plan.Steps.Length,
                },
                actor: "olga"
            )
            .Event(
                "session.queued",
                new
                {
                    from = (string?)null,
                    to = "queued",
                    reason = (string?)null,
                    give_up_at = At(1800),
                },
                actor: "olga"
            );

    public Story AssignedTo(string worker = "w1", int fence = 1, string? to = "assigning_worker") =>
        Event(
            "session.assigned",
            new
            {
                from = to is null ? null : "queued",
                to,
                reason = (string?)null,
                worker_id = worker,
                assignment_id = $"asg-1-{fence}",
                attempt = fence,
                ack_by = At(5),
            }
        );

    public Story Decided(int step, string from, int attempt = 1, string[]? approvals = null, string? digest = null, int fence = 1) =>
        Event(
            "policy.decided",
            new
            {
                from = from == "executing" ? null : from,
                to = from == "executing" ? null : "executing",
                verdict = "allow",
                attempt,
                digest = digest ?? $"d{step}",
                assignment_id = $"asg-1-{fence}",
                result_by = At(90),
                approvals = approvals ?? [],
            },
            step,
            actor: from == "assigning_worker" ? "worker:w1" : "system"
        );

    /// <summary>
    /// Adds the history up to the first dispatched command: the session is created and assigned, and its preflight check passes.
    /// </summary>
    public Story Running() => Created().AssignedTo().Commit().Tell("preflight", "asg-1-1", "yes").After(1).Decided(1, "assigning_worker").Commit();

    /// <summary>Adds the history up to the approval request for the first step.</summary>
    public Story Waiting() => Created().AssignedTo().Commit().Tell("preflight", "asg-1-1", "yes").After(1).Requested(1).Commit();

    public Story Requested(
        int ordinal,
        int step = 1,
        int attempt = 1,
        string? quorum = null,
        string? digest = null,
        string from = "assigning_worker",
        string? escalatedFrom = null
    ) =>
        Event(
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
                expires_at = At(1800),
                escalated_from = escalatedFrom,
            },
            step
        );

    public ModelTask Task(string state = "notified", params ModelVote[] votes) =>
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

    public Story Stored(ModelTask task)
    {
        Model.Stores(task);
        return this;
    }

    public static ModelVote For(string by, params string[] held) => new(by, true, held.Length == 0 ? ["approver"] : [.. held]);

    public static ModelVote Against(string by) => new(by, false, ["approver"]);

    public Story VoteEvent(string by, bool approved = true, string[]? held = null) =>
        Event(
            "approval.vote",
            Gate(
                new JsonObject
                {
                    ["by"] = by,
                    ["approved"] = approved,
                    ["held"] = JsonSerializer.SerializeToNode(held ?? ["approver"]),
                }
            ),
            1,
            by
        );

    public Story ResolvedEvent(string by, bool approved = true) =>
        Event(
            "approval.resolved",
            Gate(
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

    private static JsonObject Gate(JsonObject more)
    {
        more["approval_id"] = "appr-1-1";
        more["step_numbers"] = new JsonArray(1);
        more["digest"] = "g1.1";
        more["quorum"] = "1 of approver";
        return more;
    }

    public Story StepStarted(int step = 1, int attempt = 1) => Event("execution.step.started", new { attempt }, step, "worker:w1");

    public Story StepCompleted(int step = 1, int attempt = 1, int exit = 0) =>
        Event(
            "execution.step.completed",
            new
            {
                attempt,
                exit_code = exit,
                outcome = "succeeded",
            },
            step,
            "worker:w1"
        );

    public Story StepFailed(int step = 1, int attempt = 1, string reason = "exit_code", string outcome = "failed", int? exit = 1) =>
        Event(
            "execution.step.failed",
            new
            {
                attempt,
                exit_code = exit,
                outcome,
                reason,
            },
            step,
            "worker:w1"
        );

    public Story Moved(
        string type,
        string from,
        string to,
        string? reason = null,
        object? more = null,
        string actor = "system",
        string? detail = null
    )
    {
        var payload = (JsonObject)JsonSerializer.SerializeToNode(more ?? new { })!;
        payload["from"] = from;
        payload["to"] = to;
        payload["reason"] = reason;
        if (detail is not null)
            payload["detail"] = detail;
        return Event(type, payload, actor: actor);
    }

    public Story Undoing(int step, int[] all, string then = "fail", string? cause = "step_failed", string? from = "executing") =>
        this.Event(
                "policy.decided",
                new
                {
                    is_rollback = true,
                    verdict = "allow",
                    attempt = 1,
                    digest = $"r{step}",
                    assignment_id = "asg-1-1",
                    result_by = At(60),
                },
                step,
                "worker:w1"
            )
            .Event(
                "execution.rollback.started",
                new
                {
                    from,
                    to = from is null ? null : "rollback",
                    reason = from is null ? null : cause,
                    attempt = 1,
                    step_numbers = all,
                    then,
                    cause,
                },
                step,
                "worker:w1"
            );

    public Story Undone(int step, string outcome = "succeeded") =>
        Event(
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
