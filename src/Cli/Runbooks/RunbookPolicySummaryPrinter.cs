using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Prints, for each environment, whether a valid runbook would need approval or be denied, and why. The summary is informational and is
/// omitted from JSON output.
/// </summary>
internal static class RunbookPolicySummaryPrinter
{
    private static readonly string[] Environments = ["dev", "staging", "prod"];

    internal static async Task PrintPolicySummaryAsync(ApiCommandContext call, RunbookFile file)
    {
        if (call.Printer.IsJson || file.GetId() is not { } id)
            return;
        var plans = new List<(string Environment, PreviewSheet Plan)>();
        foreach (var environment in Environments)
        {
            if (await TryPreviewPlanAsync(call, file, id, environment) is not { } plan)
                break;
            plans.Add((environment, plan));
        }

        // A runbook for prod hosts is not at fault in dev, so such environments are listed only if no other is possible.
        if (plans.Exists(p => !LacksTargets(p.Plan) && !HasProblem(p.Plan, ApiError.EnvironmentNotAllowed)))
            plans.RemoveAll(p => LacksTargets(p.Plan));
        foreach (var (environment, plan) in plans)
        {
            var label = plan.EnvironmentProfile == "prod-critical" ? "prod-critical" : environment;
            var lines = SummarizePlan(plan).Concat(ListReplacedActions(plan)).Select(line => PlanSummaryPrinter.NameSteps(plan, line));
            foreach (var (i, line) in lines.Index())
                call.Printer.PrintStatus($"  {(i == 0 ? label : "").PadRight(Math.Max(8, label.Length))} {line}");
            if (plan.Problems is [var first, ..] && RefusalFormatter.HasUnlistedProgram(first))
                RefusalFormatter.PrintNextSteps(call, plan, file.Path);
        }
    }

    private static bool HasProblem(PreviewSheet plan, ApiError code) => plan.Problems.Any(p => p.Code == code);

    private static bool LacksTargets(PreviewSheet plan) =>
        TargetErrorCodes.All.Any(code => HasProblem(plan, code));

    /// <summary>
    /// Returns the previewed plan, or null if the request fails. The summary is optional, so a failure must not fail the command.
    /// </summary>
    private static async Task<PreviewSheet?> TryPreviewPlanAsync(ApiCommandContext call, RunbookFile file, string id, string environment)
    {
        var request = new PreviewRequest
        {
            TicketId = $"PLAN-{id}",
            RunbookId = id,
            Environment = environment,
            Draft = Encoding.UTF8.GetString(file.Bytes),
        };
        try
        {
            return await call.Client.Executions.Preview.PostAsync(request, call.CancellationToken);
        }
        catch (CliFailureException)
        {
            return null;
        }
    }

    /// <summary>Returns the warnings about failures and rollbacks, which depend on the environment. The command has printed the file's own.</summary>
    private static IEnumerable<string> ListReplacedActions(PreviewSheet plan) =>
        HasProblem(plan, ApiError.EnvironmentNotAllowed)
            ? []
            : plan.Warnings.Where(w => w.Split(": ")[0] is "on_failure" or "rollback").Select(w => "warning: " + w);

    private static IEnumerable<string> SummarizePlan(PreviewSheet plan)
    {
        var problems = plan.Problems;
        if (HasProblem(plan, ApiError.EnvironmentNotAllowed))
            return [];
        if (problems is [var first, ..] && RefusalFormatter.HasUnlistedProgram(first))
            return [$"denied: {PhraseFallback.RemoveAdvice(first.Detail)}"];
        if (problems.FirstOrDefault(p => p.Code != ApiError.QuorumUnsatisfiable) is { } problem)
            return [$"{(problem.Code == ApiError.InputsInvalid ? "depends on inputs" : "denied")}: {problem.Detail}"];
        var gatedSteps = plan.Steps.Where(s => s.Gate.Quorum.Length > 0 && !s.Gate.Automatic).ToList();
        if (gatedSteps.Count == 0)
            return ["no approval required"];
        var rules = gatedSteps.SelectMany(s => s.Rules).ToList();
        // Report the highest quorum that any step requires.
        var quorum = gatedSteps.Select(s => s.Gate.Quorum).Max(StringComparer.Ordinal);
        return
        [
            $"requires approval ({quorum}): {ApprovalReasonFormatter.FormatReasons(rules)}",
            .. problems.Select(p => $"cannot start yet: {p.Detail}"),
            .. ApprovalReasonFormatter.GetRemedies(rules).Select(r => $"To change this: {r}."),
        ];
    }
}
