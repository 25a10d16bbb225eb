using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints the parts of a run preview that fit on one screen: what the run would do, and what would stop it.</summary>
internal static class PlanSummaryPrinter
{
    private const int MaxReasonsShown = 4;

    /// <summary>Prints a line such as "Plan: 6 steps on 3 hosts, 2 need approval, 2 can be rolled back."</summary>
    internal static void PrintHeadline(CliOutputPrinter printer, JsonElement plan)
    {
        var steps = GetActiveSteps(plan);
        var hostCount = steps.SelectMany(s => s.GetItems("hosts")).Select(ApiJsonExtensions.ToDisplayString).Distinct().Count();
        string[] parts =
        [
            Count(steps.Count, "step", "steps") + (hostCount > 0 ? " on " + Count(hostCount, "host", "hosts") : ""),
            Count(steps.Count(IsDenied), "is denied", "are denied"),
            steps.Exists(NeedsApproval) ? FormatApprovalCount(steps.FindAll(NeedsApproval)) : steps.Exists(IsDenied) ? "" : "no approval needed",
            Count(steps.Count(HasRollback), "can be rolled back", "can be rolled back"),
            Count(steps.Count(s => s.IsTrue("irreversible")), "is irreversible", "are irreversible"),
        ];
        printer.PrintWrapped($"Plan: {string.Join(", ", parts.Where(p => p.Length > 0).DefaultIfEmpty("no steps"))}.");
        if (!plan.IsTrue("startable") || plan.IsTrue("awaits_worker"))
            printer.PrintLine(plan.IsTrue("awaits_worker") ? "The run cannot start until an eligible worker connects." : "The run cannot start.");
        foreach (var problem in plan.GetItems("problems"))
            printer.PrintWrapped(problem.ValueKind == JsonValueKind.Object
                ? $"{problem.GetText("code")}: {problem.GetText("detail")}"
                : ApiJsonExtensions.ToDisplayString(problem), "problem: ");
        foreach (var warning in plan.GetItems("warnings")) printer.PrintWrapped(ApiJsonExtensions.ToDisplayString(warning), "warning: ");
    }

    /// <summary>Prints why steps are denied or need approval. Steps with the same reason share a line.</summary>
    internal static void PrintReasons(CliOutputPrinter printer, JsonElement plan)
    {
        var reasons = GetActiveSteps(plan).Where(s => IsDenied(s) || NeedsApproval(s)).OrderByDescending(IsDenied)
            .GroupBy(s => IsDenied(s) ? s.GetText("reason") : ApprovalReasonFormatter.FormatReasons(s.GetItems("gate.rules")))
            .Where(group => group.Key.Length > 0).ToList();
        if (reasons.Count > 0) printer.PrintLine("");
        foreach (var group in reasons.Take(MaxReasonsShown))
        {
            var numbers = RangeListFormatter.FormatNames(group.Select(s => s.GetText("step_number")));
            var label = $"{(group.Count() > 1 ? "Steps" : "Step")} {numbers}";
            printer.PrintWrapped(group.Key, group.Key.StartsWith(label + " ", StringComparison.Ordinal) ? "" : label + ": ");
        }
        if (reasons.Count > MaxReasonsShown) printer.PrintLine($"... and {reasons.Count - MaxReasonsShown} more reason(s).");
    }

    /// <summary>Lists the hosts of all steps.</summary>
    internal static string FormatHosts(JsonElement plan) =>
        RangeListFormatter.FormatNames(GetActiveSteps(plan).SelectMany(s => s.GetItems("hosts")).Select(ApiJsonExtensions.ToDisplayString).Distinct());

    internal static string FormatApproval(JsonElement step) =>
        step.GetText("omitted").Length > 0 ? "skipped"
        : IsDenied(step) ? "denied"
        : NeedsApproval(step) ? step.GetText("gate.quorum")
        : step.IsTrue("gate.automatic") ? "automatic"
        : "none";

    internal static string FormatRollback(JsonElement step) => step.IsTrue("irreversible") ? "irreversible" : HasRollback(step) ? "yes" : "none";

    internal static bool RunsWithoutApproval(JsonElement plan) =>
        GetActiveSteps(plan) is { Count: > 0 } steps && !steps.Exists(step => IsDenied(step) || NeedsApproval(step));

    private static string FormatApprovalCount(List<JsonElement> gated)
    {
        var covered = gated.Count(step => step.GetItems("gate.rules").Any(rule => rule.GetText("id") == "gate.once"));
        if (covered == 0) return Count(gated.Count, "needs approval", "need approval");
        var others = Count(gated.Count - covered, "needs a separate approval", "need separate approval");
        return $"one approval covers {Count(covered, "step", "steps")}{(others.Length > 0 ? ", " + others : "")}";
    }

    private static List<JsonElement> GetActiveSteps(JsonElement plan) => [.. plan.GetItems("steps").Where(s => s.GetText("omitted").Length == 0)];

    private static bool IsDenied(JsonElement step) => step.GetText("verdict") == "deny";

    private static bool NeedsApproval(JsonElement step) =>
        !IsDenied(step) && step.GetByPath("gate").ValueKind == JsonValueKind.Object && !step.IsTrue("gate.automatic");

    private static bool HasRollback(JsonElement step) =>
        !step.IsTrue("irreversible") && step.GetByPath("rollback").ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    private static string Count(int count, string singular, string plural) => count == 0 ? "" : $"{count} {(count == 1 ? singular : plural)}";
}
