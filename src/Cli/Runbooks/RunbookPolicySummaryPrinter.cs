using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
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
        var plans = new List<(string Environment, JsonElement Plan)>();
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
            var label = plan.GetText("environment_profile") == "prod-critical" ? "prod-critical" : environment;
            foreach (var (line, i) in SummarizePlan(plan).Concat(ListReplacedActions(plan)).Select((line, i) => (line, i)))
                call.Printer.PrintStatus($"  {(i == 0 ? label : "").PadRight(Math.Max(8, label.Length))} {line}");
            if (RefusalFormatter.HasUnlistedProgram(plan.GetItems("problems").FirstOrDefault())) RefusalFormatter.PrintNextSteps(call, plan, file.Path);
        }
    }

    private static bool HasProblem(JsonElement plan, ApiError code) =>
        plan.GetItems("problems").Any(p => p.ValueKind == JsonValueKind.Object && p.GetText("code") == code);

    private static bool LacksTargets(JsonElement plan) => HasProblem(plan, ApiError.HostsInvalid) || HasProblem(plan, ApiError.KubeClusterInvalid);

    /// <summary>
    /// Returns the previewed plan, or null if the request fails. The summary is optional, so a failure must not fail the command.
    /// </summary>
    private static async Task<JsonElement?> TryPreviewPlanAsync(ApiCommandContext call, RunbookFile file, string id, string environment)
    {
        try
        {
            try
            {
                return await PreviewAsync("environment", environment);
            }
            catch (CliFailureException error) when (EnvironmentProfileSelector.IsFieldRejected(error, "environment"))
            {
                // A server of an earlier release gives prod-critical to a prod-only runbook, if the request names no profile.
                return (environment == "prod" ? await TryPreviewProdOnlyAsync() : null)
                    ?? await PreviewAsync("environment_profile", EnvironmentProfileSelector.GetStandardProfile(environment));
            }
        }
        catch (CliFailureException)
        {
            return null;
        }

        async Task<JsonElement?> TryPreviewProdOnlyAsync()
        {
            try
            {
                return await PreviewAsync("environment_profile", null) is var plan && plan.GetText("environment") == "prod" ? plan : null;
            }
            catch (CliFailureException error) when (error.Code == ApiError.EnvironmentProfileNotDerivable)
            {
                return null;
            }
        }

        Task<JsonElement> PreviewAsync(string field, string? value) => call.Api.PostAsync("/api/v1/executions/preview", json =>
        {
            json.WriteString("ticket_id", $"PLAN-{id}");
            json.WriteString(field, value);
            json.WriteString("runbook_id", id);
            json.WriteString("draft", file.Bytes);
        }, null, call.CancellationToken);
    }

    /// <summary>Returns the warnings about <c>on_failure</c>, which depend on the environment. The command has printed the file's own.</summary>
    private static IEnumerable<string> ListReplacedActions(JsonElement plan) =>
        HasProblem(plan, ApiError.EnvironmentNotAllowed)
            ? []
            : plan.GetItems("warnings").Select(w => ApiJsonExtensions.ToDisplayString(w))
                .Where(w => w.StartsWith("on_failure: ", StringComparison.Ordinal)).Select(w => "warning: " + w);

    private static IEnumerable<string> SummarizePlan(JsonElement plan)
    {
        var problems = plan.GetItems("problems").Where(p => p.ValueKind == JsonValueKind.Object).ToList();
        if (problems.Exists(p => p.GetText("code") == ApiError.EnvironmentNotAllowed))
            return [];
        if (problems is [var first, ..] && RefusalFormatter.HasUnlistedProgram(first))
            return [$"denied: {RefusalFormatter.RemoveAdvice(first.GetText("detail"))}"];
        if (problems.Find(p => p.GetText("code") != ApiError.QuorumUnsatisfiable) is { ValueKind: JsonValueKind.Object } problem)
            return [$"{(problem.GetText("code") == ApiError.InputsInvalid ? "depends on inputs" : "denied")}: {problem.GetText("detail")}"];
        var gatedSteps = plan.GetItems("steps").Where(s => s.GetText("gate.quorum").Length > 0 && !s.IsTrue("gate.automatic")).ToList();
        if (gatedSteps.Count == 0)
            return ["no approval required"];
        var rules = gatedSteps.SelectMany(s => s.GetItems("rules")).ToList();
        // Report the highest quorum that any step requires.
        var quorum = gatedSteps.Select(s => s.GetText("gate.quorum")).Max(StringComparer.Ordinal);
        return
        [
            $"requires approval ({quorum}): {ApprovalReasonFormatter.FormatReasons(rules.Select(Client.Models.RuleHit.Create))}",
            .. problems.Select(p => $"cannot start yet: {p.GetText("detail")}"),
            .. ApprovalReasonFormatter.GetRemedies(rules.Select(Client.Models.RuleHit.Create)).Select(r => $"To change this: {r}."),
        ];
    }
}
