using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Lists and describes the directives that a paused session accepts.</summary>
internal static partial class SessionMachine
{
    /// <summary>Returns the available directives, most likely first, or a default array if the session is not paused.</summary>
    public static ImmutableArray<DirectiveView> Directives(Session session)
    {
        if (session.State != SessionState.Paused) return default;
        var open = OpenQuestion(session);
        var isAskedBack = open is { IsRollback: true };
        var isStuck = session.Reason == SessionReason.RollbackFailed;
        var still = isStuck ? "skip the rollback and " : "";
        ImmutableArray<int> again = isAskedBack ? [] : Repeated(session);
        ImmutableArray<int> undo = isAskedBack ? [] : Rollbacks.OfAll(session);

        var retry = again.IsEmpty ? null : new DirectiveView(DirectiveKind.Retry, still + Again(session, again), again);
        var resume = open is not null ? null : Onward(session, still, again);
        var rollback = undo.IsEmpty ? null : new DirectiveView(
            DirectiveKind.Rollback, $"{(isStuck ? "retry the rollback: " : "")}roll back {StepWords.Of(undo)}, then mark the run as failed", undo);
        DirectiveView?[] all = isStuck ? [rollback, retry, resume] : session.Reason is null ? [resume, retry, rollback] : [retry, resume, rollback];
        return [.. all.OfType<DirectiveView>(), new(DirectiveKind.Cancel, "end the run without rolling back", [])];
    }

    private static string Again(Session session, ImmutableArray<int> again)
    {
        var step = session.Steps[again[0] - 1];
        if (again.Length > 1) return $"run {StepWords.Of(again)} again";
        if (step.Reason == StepReason.Rejected) return $"request approval for step {step.Number} again";
        return $"run step {step.Number} again{OnRest(session, step.Number)}"
            + (step is { State: StepState.Failed, Outcome: StepOutcome.Unknown } ? "; it may have already run" : "");
    }

    private static DirectiveView Onward(Session session, string still, ImmutableArray<int> again)
    {
        var next = NextStep(session with { Cursor = ResumesAt(session) });
        var without = again.RemoveAll(number => number >= next || session.Steps[number - 1].State == StepState.Succeeded);
        var on = next > session.Steps.Length ? "finish the run" : $"continue with step {next}{OnRest(session, next)}";
        return new(DirectiveKind.Resume, $"{still}{on}{(without.IsEmpty ? "" : $", skipping {StepWords.Of(without)}")}", without);
    }

    /// <summary>Formats the step's remaining hosts if it has succeeded on some of them; otherwise returns an empty string.</summary>
    private static string OnRest(Session session, int number)
    {
        var (step, hosts) = (session.Plan.Steps[number - 1], session.Steps[number - 1].Hosts);
        if (step.Hosts.IsDefaultOrEmpty) return "";
        var left = step.Hosts.Select(h => h.Name).Where(name => hosts.GetValueOrDefault(name) is not { State: StepState.Succeeded }).ToList();
        return left.Count == 0 || left.Count == step.Hosts.Length ? "" : $" on {PauseWords.Named(left)}";
    }

    /// <summary>Returns the step number from which a resumed session searches for its next step.</summary>
    private static int ResumesAt(Session session) => Current(session) is { IsAhead: true } or null ? session.Cursor : session.Cursor + 1;

    /// <summary>
    /// Returns the steps that a retry runs, in order: the failed or rejected step and any rolled-back steps before it. Running the failed
    /// step without those would deviate from the plan.
    /// </summary>
    private static ImmutableArray<int> Repeated(Session session)
    {
        var last = Math.Min(session.Cursor, session.Steps.Length);
        SortedSet<int> again = [];
        for (var number = last; number >= 1; number--)
        {
            var state = session.Steps[number - 1].State;
            if (state == StepState.RolledBack || (number == last && (state == StepState.Failed || RejectedAtEnd(session)))) again.Add(number);
        }

        // Include steps that continued without some failed hosts, so that they run on those hosts too.
        again.UnionWith(Waves.Undone(session, last));

        // Run previews again: the changes that approvers saw may be partly applied or out of date.
        again.UnionWith(again.Select(number => PreviewOf(session, number)).OfType<int>().ToList());
        return [.. again];
    }

    private static int? PreviewOf(Session session, int number) => session.Plan.Steps[number - 1].Preview is { } preview
        ? session.Plan.Steps.First(s => s.StepId == preview.FoundBy).Number
        : null;
}
