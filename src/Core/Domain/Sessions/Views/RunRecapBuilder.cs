using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Summarizes a run. Only the headline can quote a command, so notifications can carry the rest.</summary>
internal static class RunRecapBuilder
{
    private static readonly RunRecap Empty = new();

    public static RunRecap? Build(Session session)
    {
        var recap = Empty;
        if (session.Approvals.LastOrDefault(approval => !approval.Request.Automatic) is { } latest)
        {
            var objections = ApprovalRecapBuilder.ListObjections(session.Approvals);
            recap = ApprovalRecapBuilder.Build(latest) with { RequestParts = default, Services = default, Objections = objections };
        }

        recap = recap with
        {
            Cause = RunCauseBuilder.Build(session),
            Rollback = RunCauseBuilder.DescribeRollback(session),
            Undo = DescribeUndo(session),
        };
        if (FindOutcome(session) is var (outcome, result)) return recap.WithOutcome(outcome, result);
        return recap == Empty ? null : recap;
    }

    /// <summary>A headline describes one request, so it names the run only if that request has all of the changes.</summary>
    public static string? FindListHeadline(Session session)
    {
        if (session.Plan.RunbookId != AdHocCommand.RunbookId) return null;
        if (session.Approvals.FirstOrDefault(approval => !approval.Request.Automatic)?.Request is not { } request) return null;
        if (ApprovalHeadlineBuilder.Build(request).Text is not { } headline) return null;
        // Every commit asks, and a queue on many hosts has thousands of steps.
        if (request.StepNumbers.Length == session.Steps.Length) return headline;
        var covered = request.StepNumbers.ToHashSet();
        return session.Steps.All(step => covered.Contains(step.Number) || !IsChange(session, step)) ? headline : null;
    }

    /// <summary>A run does not know whether it was undone, so readers add that outcome.</summary>
    public static (RunOutcome Outcome, string Result)? FindOutcome(Session session)
    {
        if (!session.Ended && session.State != SessionState.Paused) return null;
        var checks = session.Steps.Where(step => step.State == StepState.RolledBack).Select(step => step.HasCheckPassed).OfType<bool>().ToList();
        if (checks.Contains(false)) return (RunOutcome.StillFailing, $"{NameCheck(session)} still fails after the rollback.");

        var remaining = session.Steps.Where(step => step.MayHaveActed && IsChange(session, step)).ToList();
        var hasRolledBack = session.Steps.Any(step => step.State == StepState.RolledBack);
        if (remaining.Count == 0 && !hasRolledBack && session.Steps.Any(step => step.Reason == StepReason.Rejected))
            return (RunOutcome.Rejected, "Nothing was changed.");
        if (!session.Ended) return null;
        if (remaining.Count > 0) return DescribeRemaining(session, remaining);
        if (checks.Count > 0) return (RunOutcome.Recovered, $"{NameCheck(session)} passes after the rollback.");
        return hasRolledBack ? (RunOutcome.RolledBack, "No check was repeated after the rollback.") : null;
    }

    /// <summary>Readers correct this once the run is undone, or its saved copies expire.</summary>
    private static UndoRecap? DescribeUndo(Session session)
    {
        if (!session.Ended) return null;
        var reversals = session.Steps.Where(step => step.MayHaveActed && IsChange(session, step))
            .Select(step => GetReversal(session, session.Plan.Steps[step.Number - 1])).ToHashSet();
        if (UndoableChangeFinder.GetExpiry(session) is not null)
            return reversals.IsSubsetOf([Reversal.Exact, Reversal.State]) ? UndoRecap.Possible : UndoRecap.Partial;
        if (reversals.Count == 0) return null;
        return reversals.Contains(Reversal.Command) ? UndoRecap.Manual : UndoRecap.Impossible;
    }

    private static Reversal GetReversal(Session session, PlannedStep step) =>
        RefusedUndoRules.Apply(StepEffectAnalyzer.Describe(step, RunChangeAnalyzer.GetPreviewCoverage(session, step)), session, step).Reversal;

    /// <summary>If every change failed, the run's state is the whole account.</summary>
    private static (RunOutcome, string)? DescribeRemaining(Session session, List<StepProgress> remaining)
    {
        var isWhole = !session.Steps.Any(step => step.State is not (StepState.Succeeded or StepState.Skipped) && IsChange(session, step));
        if (session.State == SessionState.Completed && isWhole) return (RunOutcome.Applied, "All changes were made.");
        if (!remaining.Exists(HasSucceededAnywhere)) return null;
        var labels = session.Labels;
        if (!labels.IsNumbered) return (RunOutcome.PartlyApplied, "Some changes remain.");
        return (RunOutcome.PartlyApplied, $"The changes of {labels.Mention([.. remaining.Select(step => step.Number)])} remain.");
    }

    public static bool HasSucceededAnywhere(StepProgress step) =>
        step.State == StepState.Succeeded || step.Hosts.Values.Any(host => host.State == StepState.Succeeded)
        || ItemFold.ListAll(step).Any(item => item.State == StepState.Succeeded);

    private static bool IsChange(Session session, StepProgress step) =>
        session.Plan.Steps[step.Number - 1] is { IsProvenReadOnly: false, EnforceReadOnly: false } planned && UndoableChangeFinder.IsChange(planned);

    private static string NameCheck(Session session)
    {
        var failed = session.Steps.LastOrDefault(step => step.State == StepState.Failed);
        return failed is not null && session.Labels.IsNumbered ? $"The check in step {failed.Number}" : "The check";
    }
}
