using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Words a run's failure, in the same way for its page and for lists.</summary>
public static class RunCauseBuilder
{
    private const int MaxDetailLength = 1000;

    public static SessionView AddToListItem(SessionView view)
    {
        var cause = DescribeReason(view.State, view.Reason, view.Detail);
        if (view.Failure is { } failure)
            cause = DescribeStep(failure, StepLabeler.MentionFailure(view.RunbookId, view.Progress, failure), DescribeExit(failure));
        if (cause is null) return view;
        return view with { Recap = (view.Recap ?? new()) with { Cause = cause } };
    }

    internal static RunCause? Build(Session session)
    {
        if (session.State is not (SessionState.Failed or SessionState.Paused or SessionState.Rollback or SessionState.Cancelled)) return null;
        // A step keeps its reason after its rollback.
        var step = session.Steps.LastOrDefault(step => step.State is not (StepState.Pending or StepState.AwaitingApproval or StepState.Approved));
        if (step?.Reason is null) return DescribeReason(session.State, session.Reason, session.Detail);

        var planned = session.Plan.Steps[step.Number - 1];
        var failure = new RunFailure(step.Number, planned.Name, step.Detail) { Reason = step.Reason, ExitCode = step.ExitCode };
        var labels = session.Labels;
        var place = labels.IsOnlyCommand(step.Number) ? null : labels.MentionWithName(step.Number);
        var cause = DescribeStep(failure, place, CountFailedHosts(planned, step) ?? DescribeExit(failure));
        if (step.Outcome == StepOutcome.Unknown) return cause with { Heading = $"{cause.Heading}, outcome unknown" };
        if (step.Reason != StepReason.Rejected) return cause;

        var vote = session.Approvals.SelectMany(approval => approval.Votes).LastOrDefault(vote => !vote.Approved);
        return cause with { By = vote?.By, Detail = vote?.Notes };
    }

    internal static string? DescribeRollback(Session session)
    {
        if (session.State is not (SessionState.Failed or SessionState.Paused or SessionState.Rollback or SessionState.Cancelled)) return null;
        var numbers = session.Steps.Where(step => step.State == StepState.RolledBack).Select(step => step.Number).ToArray();
        if (numbers.Length == 0 && session.State == SessionState.Rollback) return "Rolling back.";
        if (numbers.Length == 0) return ToSentence(RollbackSummaryFormatter.FormatSkippedRollbacks(session).TrimStart(';', ' '));

        var steps = session.Labels.Mention(numbers);
        if (session.State == SessionState.Rollback) return ToSentence($"rolled back {steps} so far");
        var hasSummary = session.State != SessionState.Cancelled && PhraseFallback.IsRollbackSummary(session.Detail ?? "");
        return ToSentence(hasSummary ? session.Detail! : $"rolled back {steps}");
    }

    private static RunCause? DescribeReason(SessionState state, SessionReason? reason, string? detail)
    {
        if (state is not (SessionState.Failed or SessionState.Paused) || reason is null or SessionReason.RolledBack) return null;
        return new(Capitalize(reason.Value.ToWireName().Replace('_', ' '))) { Detail = Shorten(detail) };
    }

    /// <param name="place">The step, or null if it is the run's only command.</param>
    private static RunCause DescribeStep(RunFailure failure, string? place, string manner)
    {
        return failure.Reason switch
        {
            StepReason.Rejected => new(Locate("Rejected", "at")),
            StepReason.Cancelled => new(Locate("Stopped", "during")),
            _ => new($"{Locate("Failed", "at")}, {manner}") { Detail = Shorten(PhraseFallback.RemoveFailureCounts(failure.Detail ?? "")) },
        };

        string Locate(string verb, string preposition) => place is null ? verb : $"{verb} {preposition} {place}";
    }

    private static string DescribeExit(RunFailure failure)
    {
        if (failure is { Reason: StepReason.ExitCode, ExitCode: { } code }) return $"exit {code}";
        return failure.Reason!.Value.ToWireName().Replace('_', ' ');
    }

    private static string? CountFailedHosts(PlannedStep planned, StepProgress step)
    {
        var failed = step.Hosts.Values.Count(host => RunHostTracker.GetCountedState(host) == StepState.Failed);
        if (failed == 0 || planned.Hosts is { IsDefault: true } or { Length: 1 }) return null;
        return $"on {failed} of {planned.Hosts.Length} hosts";
    }

    private static string? ToSentence(string text) => text.Length == 0 ? null : Shorten($"{Capitalize(text).TrimEnd('.')}.");

    private static string Capitalize(string text) => char.ToUpperInvariant(text[0]) + text[1..];

    private static string? Shorten(string? text)
    {
        if (string.IsNullOrEmpty(text)) return null;
        if (text.Length <= MaxDetailLength) return text;
        return string.Concat(text.EnumerateRunes().Take(MaxDetailLength)) + "…";
    }
}
