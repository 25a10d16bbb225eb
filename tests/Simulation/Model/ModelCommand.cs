namespace Cavra.Actors.Simulation.Model;

/// <summary>A command sent to a session, as the reference model sees it.</summary>
/// <param name="Kind"><c>create</c>, <c>vote</c>, <c>pause</c>, <c>cancel</c>, <c>rollback</c>, <c>answer</c> or <c>directive</c>.</param>
internal sealed record ModelCommand(string Kind, string Actor, long Session)
{
    public ImmutableArray<string> Held { get; init; } = [];

    /// <summary>The directive's name, if the command is a directive.</summary>
    public string? Directive { get; init; }

    /// <summary>The reason that the caller gave.</summary>
    public string? Words { get; init; }

    /// <summary>For a pause, whether it stops the running command.</summary>
    public bool IsUrgent { get; init; }

    public int? Step { get; init; }

    public bool Approved { get; init; }

    /// <summary>The answer to a manual step. Null for "done" and for a step that could not be done.</summary>
    public string? Answer { get; init; }

    public bool IsProgram { get; init; }

    public string? ApprovalId { get; init; }

    public string? ApproverRole { get; init; }

    public string? Digest { get; init; }

    public string? Ticket { get; init; }

    public string? Key { get; init; }

    /// <summary>A key that is equal for commands whose effects are indistinguishable.</summary>
    public string Signature => $"{Kind} {Actor} {Session} {Directive} {Words} {Step} {Approved}";
}

/// <summary>Computes the reply that the contract requires for a command in a given state.</summary>
internal static class Answers
{
    /// <summary>The command takes effect.</summary>
    public const string Accepted = "accepted";

    /// <summary>The requested state already holds, so the command succeeds without an effect.</summary>
    public const string Already = "already";

    /// <summary>The reply depends on the approval task.</summary>
    public const string AskTask = "task";

    public static string To(ModelSession s, ModelCommand c) => c.Kind switch
    {
        "create" => "already_exists",
        "vote" => ToVote(s, c),
        "pause" => s.State switch
        {
            _ when s.Ended => "already_ended",
            "paused" => Already,
            "rollback" => "rollback_running",
            "executing" when s.Run is { StopBy: not null } || (s.Run is not null && s.PauseAsked && !c.IsUrgent) => Already,
            _ => Accepted,
        },
        "cancel" => s.Ended ? "already_ended" : Accepted,
        "rollback" => ToRollback(s, c),
        "directive" => ToDirective(s, c),
        "answer" => ToAnswer(s, c),
        _ => throw new Objection($"{c.Kind} is no command"),
    };

    /// <summary>Returns the expected reply to a vote on the given version of a task at the given time.</summary>
    public static string ToVote(ModelTask t, ModelCommand c, DateTimeOffset now)
    {
        if (t.State is "approved" or "rejected") return "already_decided";
        if (t is { State: "expired", Reason: "voided" }) return "not_awaiting_approval";
        if (t.State == "expired" || now >= t.ExpiresAt) return "approval_expired";
        var vote = new ModelVote(c.Actor, c.Approved, c.Held);
        if (c.Actor == t.RequestedBy) return "self_approval";
        if (c.ApproverRole is { } role && !c.Held.Contains(role)) return "role_not_held";
        if (c.Digest is { } digest && digest != t.Digest) return "digest_mismatch";
        if (t.Votes.Any(v => v.By == c.Actor)) return "already_voted";
        var counts = c.Approved ? QuorumRule.Advances(t.Quorum, t.Votes, vote, t.RequestedBy) : QuorumRule.Names(t.Quorum, vote);
        return counts ? Accepted : "not_eligible";
    }

    private static string ToVote(ModelSession s, ModelCommand c)
    {
        if (c.Step is not { } step || step < 1 || step > s.Steps.Length) return "no_such_step";
        if (s.Open is { } open && open.Steps.Contains(step) && (c.ApprovalId is null || c.ApprovalId == open.Id)) return AskTask;
        var meant = s.Gates.LastOrDefault(g => c.ApprovalId is null ? g.Steps.Contains(step) : g.Id == c.ApprovalId);
        return meant?.State switch
        {
            "approved" or "rejected" => "already_decided",
            "expired" when c.ApprovalId is not null => "approval_expired",
            _ => "not_awaiting_approval",
        };
    }

    private static string ToDirective(ModelSession s, ModelCommand c)
    {
        if (s.State != "paused") return "not_paused";
        var asked = SessionRules.Asked(s);
        if (asked is not null && (c.Directive == "resume" || (asked.TakesBack && c.Directive != "cancel"))) return "question_open";
        return c.Directive switch
        {
            "rollback" when s.ToTakeBack().IsEmpty => "nothing_to_roll_back",
            "retry" when !SessionRules.Again(s).Any() => "nothing_to_retry",
            _ => Accepted,
        };
    }

    private static string ToAnswer(ModelSession s, ModelCommand c)
    {
        if (s.Ended) return "already_ended";
        if (s.State != "paused") return "no_question";
        if (c.Step is not { } step || step < 1 || step > s.Steps.Length) return "no_such_step";
        if (SessionRules.Asked(s)?.Step != step) return "no_question";
        if (c.IsProgram) return "not_eligible";
        return c.Answer is null or "done" ? Accepted : "answer_invalid";
    }

    private static string ToRollback(ModelSession s, ModelCommand c)
    {
        if (s.Ended) return "already_ended";
        if (s.State == "rollback") return "rollback_running";
        if (s.State is "queued" or "assigning_worker") return "nothing_to_roll_back";
        if (SessionRules.Asked(s) is { TakesBack: true }) return "question_open";
        if (c.Step is { } step)
        {
            if (step < 1 || step > s.Steps.Length) return "no_such_step";
            var running = s.Run?.Step == step && s.Plan.Steps[step - 1].HasRollback;
            if (!running && !s.CanTakeBack(step)) return "nothing_to_roll_back";
        }
        else if (s.Run is null && s.ToTakeBack().IsEmpty)
        {
            return "nothing_to_roll_back";
        }

        return s.Run is { StopFor: not null } ? Already : Accepted;
    }
}
