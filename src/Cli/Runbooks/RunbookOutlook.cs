using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Prints, for each environment, whether a valid runbook would need approval or be denied, and why. The summary is informational and is
/// omitted from JSON output.
/// </summary>
internal static class RunbookOutlook
{
    private static readonly (string Environment, string Profile)[] Environments =
        [("dev", "dev-flex"), ("staging", "staging-standard"), ("prod", "prod-standard")];

    internal static async Task Print(ApiCall call, RunbookFile file)
    {
        if (call.Printer.Json || file.OwnId() is not { } id)
            return;
        foreach (var (environment, profile) in Environments)
        {
            void Draft(Utf8JsonWriter json)
            {
                json.WriteString("ticket_id", $"PLAN-{id}");
                json.WriteString("environment_profile", profile);
                json.WriteString("draft", file.Bytes);
            }

            if (await Ask(call, Draft) is not { } plan)
                return;
            foreach (var (line, i) in Said(plan).Select((line, i) => (line, i)))
                call.Printer.Remark($"  {(i == 0 ? environment : ""),-8} {line}");
        }
    }

    /// <summary>
    /// Returns the previewed plan, or null if the request fails. The summary is optional, so a failure must not fail the command.
    /// </summary>
    private static async Task<JsonElement?> Ask(ApiCall call, Action<Utf8JsonWriter> body)
    {
        try
        {
            return await call.Api.PostAsync("/api/v1/executions/preview", body, null, call.Stop);
        }
        catch (CliFailureException)
        {
            return null;
        }
    }

    private static IEnumerable<string> Said(JsonElement plan)
    {
        var problems = plan.Items("problems").Where(p => p.ValueKind == JsonValueKind.Object).ToList();
        if (problems.Exists(p => p.Text("code") == ApiError.EnvironmentNotAllowed))
            return [];
        if (problems.Find(p => p.Text("code") != ApiError.QuorumUnsatisfiable) is { ValueKind: JsonValueKind.Object } problem)
            return [$"{(problem.Text("code") == ApiError.InputsInvalid ? "depends on inputs" : "denied")}: {problem.Text("detail")}"];
        var asked = plan.Items("steps").Where(s => s.Text("gate.quorum").Length > 0 && !s.IsTrue("gate.automatic")).ToList();
        if (asked.Count == 0)
            return ["no approval required"];
        var rules = asked.SelectMany(s => s.Items("rules")).ToList();
        // Report the highest quorum that any step requires.
        var quorum = asked.Select(s => s.Text("gate.quorum")).Max(StringComparer.Ordinal);
        return
        [
            $"requires approval ({quorum}): {AskedBecause.Reasons(rules)}",
            .. AskedBecause.Remedies(rules).Select(r => $"To change this: {r}."),
        ];
    }
}
