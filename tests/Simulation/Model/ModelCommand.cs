namespace Cavra.Actors.Simulation.Model;

/// <summary>A command sent to a session, as the reference model sees it.</summary>
/// <param name="Kind"><c>create</c>, <c>vote</c>, <c>pause</c>, <c>cancel</c>, <c>rollback</c>, <c>answer</c> or <c>directive</c>.</param>
internal sealed record ModelCommand(string Kind, string Actor, long Session)
{
    public ImmutableArray<string> Roles { get; init; } = [];

    /// <summary>The directive's name, if the command is a directive.</summary>
    public string? Directive { get; init; }

    /// <summary>The reason that the caller gave.</summary>
    public string? Reason { get; init; }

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
    public string Signature => $"{Kind} {Actor} {Session} {Directive} {Reason} {Step} {Approved}";
}

/// <summary>Computes the reply that the contract requires for a command in a given state.</summary>
internal static class ExpectedReplyCalculator
{
    /// <summary>The command takes effect.</summary>
    public const string Accepted = "accepted";

    /// <summary>The requested state already holds, so the command succeeds without an effect.</summary>
    public const string AlreadyApplied = "already";

    /// <summary>The reply depends on the approval task.</summary>
    public const string DependsOnTask = "task";

    public static string GetReply(ModelSession session, ModelCommand command) => command.Kind switch
    {
        "create" => "already_exists",
        "vote" => GetVoteReply(session, command),
        "pause" => session.State switch
        {
            _ when session.HasEnded => "already_ended",
            "paused" => AlreadyApplied,
            "rollback" => "rollback_running",
            "executing" when session.Execution is { StopBy: not null }
                || (session.Execution is not null && session.IsPauseRequested && !command.IsUrgent) => AlreadyApplied,
            _ => Accepted,
        },
        "cancel" => session.HasEnded ? "already_ended" : Accepted,
        "rollback" => GetRollbackReply(session, command),
        "directive" => GetDirectiveReply(session, command),
        "answer" => GetAnswerReply(session, command),
        _ => throw new Objection($"{command.Kind} is no command"),
    };

    /// <summary>Returns the expected reply to a vote on the given version of a task at the given time.</summary>
    public static string GetTaskVoteReply(ModelApprovalTask task, ModelCommand command, DateTimeOffset now)
    {
        if (task.State is "approved" or "rejected") return "already_decided";
        if (task is { State: "expired", Reason: "voided" }) return "not_awaiting_approval";
        if (task.State == "expired" || now >= task.ExpiresAt) return "approval_expired";
        var vote = new ModelVote(command.Actor, command.Approved, command.Roles);
        if (command.Actor == task.RequestedBy) return "self_approval";
        if (command.ApproverRole is { } role && !command.Roles.Contains(role)) return "role_not_held";
        if (command.Digest is { } digest && digest != task.Digest) return "digest_mismatch";
        if (task.Votes.Any(v => v.By == command.Actor)) return "already_voted";
        var counts = command.Approved
            ? ModelQuorumEvaluator.WouldAdvanceQuorum(task.Quorum, task.Votes, vote, task.RequestedBy)
            : ModelQuorumEvaluator.HasQuorumRole(task.Quorum, vote);
        return counts ? Accepted : "not_eligible";
    }

    private static string GetVoteReply(ModelSession session, ModelCommand command)
    {
        if (command.Step is not { } step || step < 1 || step > session.Steps.Length) return "no_such_step";
        if (session.OpenGate is { } open && open.Steps.Contains(step) && (command.ApprovalId is null || command.ApprovalId == open.Id))
            return DependsOnTask;
        var targetGate = session.Gates.LastOrDefault(g => command.ApprovalId is null ? g.Steps.Contains(step) : g.Id == command.ApprovalId);
        return targetGate?.State switch
        {
            "approved" or "rejected" => "already_decided",
            "expired" when command.ApprovalId is not null => "approval_expired",
            _ => "not_awaiting_approval",
        };
    }

    private static string GetDirectiveReply(ModelSession session, ModelCommand command)
    {
        if (session.State != "paused") return "not_paused";
        var question = SessionReferenceModel.FindOpenQuestion(session);
        if (question is not null && (command.Directive == "resume" || (question.IsRollback && command.Directive != "cancel"))) return "question_open";
        return command.Directive switch
        {
            "rollback" when session.GetStepsToRollBack().IsEmpty => "nothing_to_roll_back",
            "retry" when !SessionReferenceModel.GetStepsToRetry(session).Any() => "nothing_to_retry",
            _ => Accepted,
        };
    }

    private static string GetAnswerReply(ModelSession session, ModelCommand command)
    {
        if (session.HasEnded) return "already_ended";
        if (session.State != "paused") return "no_question";
        if (command.Step is not { } step || step < 1 || step > session.Steps.Length) return "no_such_step";
        if (SessionReferenceModel.FindOpenQuestion(session)?.Step != step) return "no_question";
        if (command.IsProgram) return "not_eligible";
        return command.Answer is null or "done" ? Accepted : "answer_invalid";
    }

    private static string GetRollbackReply(ModelSession session, ModelCommand command)
    {
        if (session.HasEnded) return "already_ended";
        if (session.State == "rollback") return "rollback_running";
        if (session.State is "queued" or "assigning_worker") return "nothing_to_roll_back";
        if (SessionReferenceModel.FindOpenQuestion(session) is { IsRollback: true }) return "question_open";
        if (command.Step is { } step)
        {
            if (step < 1 || step > session.Steps.Length) return "no_such_step";
            var running = session.Execution?.Step == step && session.Plan.Steps[step - 1].HasRollback;
            if (!running && !session.CanRollBack(step)) return "nothing_to_roll_back";
        }
        else if (session.Execution is null && session.GetStepsToRollBack().IsEmpty)
        {
            return "nothing_to_roll_back";
        }

        return session.Execution is { StopForRollbackStep: not null } ? AlreadyApplied : Accepted;
    }
}
