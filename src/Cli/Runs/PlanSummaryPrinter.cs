using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;
using Reversal = Cavra.Actors.Sessions.Reversal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints the parts of a run preview that fit on one screen: what the run would do, and what would stop it.</summary>
internal static class PlanSummaryPrinter
{
    private const int MaxReasonsShown = 4;

    /// <summary>Prints a line such as "Plan: 6 steps on 3 hosts, 2 need approval, 2 can be rolled back."</summary>
    internal static void PrintHeadline(CliOutputPrinter printer, PreviewSheet plan)
    {
        var steps = GetActiveSteps(plan);
        var hostCount = steps.SelectMany(s => s.Hosts).Distinct().Count();
        var reversals = steps.ToLookup(step => step.ReadEffect().Reversal);
        string[] parts =
        [
            Count(steps.Count, "step", "steps") + (hostCount > 0 ? " on " + Count(hostCount, "host", "hosts") : ""),
            Count(steps.Count(IsDenied), "is denied", "are denied"),
            steps.Exists(NeedsApproval) ? FormatApprovalCount(steps.FindAll(NeedsApproval)) : steps.Exists(IsDenied) ? "" : "no approval needed",
            Count(reversals[Reversal.Exact].Count() + reversals[Reversal.State].Count() + reversals[Reversal.Command].Count(), "can be undone"),
            Count(reversals[Reversal.Partial].Count(), "can be undone in part"),
            Count(reversals[Reversal.Unknown].Count(), "with a rollback of unknown extent"),
            Count(reversals[Reversal.None].Count(s => s.Irreversible), "is irreversible", "are irreversible"),
            Count(steps.Count(s => s.Effect.DestroysData), "destroys data", "destroy data"),
        ];
        printer.PrintWrapped($"Plan: {string.Join(", ", parts.Where(p => p.Length > 0).DefaultIfEmpty("no steps"))}.");
        if (!plan.Startable || plan.AwaitsWorker)
            printer.PrintLine(plan.AwaitsWorker ? "The run cannot start until an eligible worker connects." : "The run cannot start.");
        foreach (var problem in plan.Problems) printer.PrintWrapped(NameSteps(plan, FormatProblem(problem)), "problem: ");
        foreach (var warning in plan.Warnings) printer.PrintWrapped(NameSteps(plan, warning), "warning: ");
    }

    /// <summary>A plan's sentences count the steps that Cavra has added, so its numbers are not those of the runbook.</summary>
    internal static string NameSteps(PreviewSheet plan, string text) => PhraseFallback.NameSteps(text, number =>
        plan.Steps.FirstOrDefault(step => step.StepNumber == number) is { Label.Length: > 0 } found ? (found.Label, found.Name) : null);

    /// <summary>Prints why steps are denied or need approval. Steps with the same reason share a line.</summary>
    internal static void PrintReasons(CliOutputPrinter printer, PreviewSheet plan)
    {
        var reasons = GetActiveSteps(plan).Where(s => IsDenied(s) || NeedsApproval(s)).OrderByDescending(IsDenied)
            .GroupBy(s => IsDenied(s) ? s.Reason : ApprovalReasonFormatter.FormatReasons(s.Gate.Rules))
            .Where(group => group.Key.Length > 0).ToList();
        if (reasons.Count > 0) printer.PrintLine("");
        foreach (var group in reasons.Take(MaxReasonsShown))
        {
            var label = FormatSteps([.. group]);
            var reason = NameSteps(plan, group.Key);
            printer.PrintWrapped(reason, reason.StartsWith(label + " ", StringComparison.Ordinal) ? "" : label + ": ");
        }
        if (reasons.Count > MaxReasonsShown) printer.PrintLine($"... and {reasons.Count - MaxReasonsShown} more reason(s).");
    }

    /// <summary>Lists the hosts of all steps.</summary>
    internal static string FormatHosts(PreviewSheet plan) =>
        RangeListFormatter.FormatNames(GetActiveSteps(plan).SelectMany(s => s.Hosts).Distinct());

    internal static string FormatApproval(PreviewStep step) =>
        step.Omitted.Length > 0 ? "skipped"
        : IsDenied(step) ? "denied"
        : NeedsApproval(step) ? step.Gate.Quorum
        : step.Gate.Automatic ? "automatic"
        : "none";

    internal static string FormatRollback(PreviewStep step) => step.ReadEffect().Reversal switch
    {
        Reversal.None when step.Irreversible => "irreversible",
        Reversal.Exact or Reversal.Command => "yes",
        Reversal.State => "state only",
        Reversal.Partial => "in part",
        Reversal.Unknown => "unknown",
        _ => "none",
    };

    internal static bool RunsWithoutApproval(PreviewSheet plan) =>
        GetActiveSteps(plan) is { Count: > 0 } steps && !steps.Exists(step => IsDenied(step) || NeedsApproval(step));

    private static string FormatSteps(List<PreviewStep> steps) => steps switch
    {
        [{ Label: "" } only] => $"Step {only.StepNumber}",
        [{ Label: "" }, ..] => $"Steps {RangeListFormatter.FormatNames(steps.Select(step => step.StepNumber.ToText()))}",
        [var only] => $"“{only.Label}”",
        _ => $"“{steps[0].Label}” and {steps.Count - 1} more",
    };

    private static string FormatProblem(PlanProblem problem) => $"{problem.Code}: {problem.Detail}";

    private static string FormatApprovalCount(List<PreviewStep> gated)
    {
        var covered = gated.Count(step => step.Gate.Rules.Any(rule => rule.Id == "gate.once"));
        if (covered == 0) return Count(gated.Count, "needs approval", "need approval");
        var others = Count(gated.Count - covered, "needs a separate approval", "need separate approval");
        return $"one approval covers {Count(covered, "step", "steps")}{(others.Length > 0 ? ", " + others : "")}";
    }

    private static List<PreviewStep> GetActiveSteps(PreviewSheet plan) =>
        [.. plan.Steps.Where(s => s.Omitted.Length == 0 && StepTablePrinter.HasOwnRow(s))];

    private static bool IsDenied(PreviewStep step) => step.Verdict == "deny";

    private static bool NeedsApproval(PreviewStep step) => !IsDenied(step) && step.Gate is { Exists: true, Automatic: false };

    private static string Count(int count, string text) => Count(count, text, text);

    private static string Count(int count, string singular, string plural) => count == 0 ? "" : $"{count} {(count == 1 ? singular : plural)}";
}
