using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run preview</c>, which shows what a run would do without creating it.</summary>
internal static class RunPreview
{
    internal static Command Create(CliContext context)
    {
        var request = new RunRequest();
        var command = new Command("preview", "Preview a run's steps, policy decisions and approvals without starting it");
        request.AddTo(command);
        return command.Acting(context, "operator", async call =>
        {
            var plan = await request.Post(call, "/api/v1/executions/preview", null);
            return call.Printer.Answer(plan, () => Print(call.Printer, plan));
        });
    }

    private static void Print(Printer printer, JsonElement plan)
    {
        printer.Facts(
            ("runbook", $"{plan.Text("runbook_id")} version {plan.Text("runbook_version")}"),
            ("profile", plan.Text("environment_profile")),
            ("sandbox", Sandbox([.. plan.Items("steps").Where(s => !StepSheet.IsByHand(s))])),
            ("approvals", plan.Text("validation_mode")),
            ("can start", plan.Text("startable")),
            ("rollback", plan.Text("point_of_no_return") is { Length: > 0 } last ? $"not possible after step {last}" : ""));
        foreach (var problem in plan.Items("problems"))
        {
            printer.Line(
                "problem    "
                    + (problem.ValueKind == JsonValueKind.Object ? $"{problem.Text("code")}: {problem.Text("detail")}" : JsonRead.Shown(problem))
            );
        }
        foreach (var warning in plan.Items("warnings")) printer.Line("warning    " + JsonRead.Shown(warning));
        StepSheet.Table(
            printer,
            plan,
            new Column("VERDICT", step => step.Text("omitted").Length > 0 ? "skipped" : step.Text("verdict")),
            new Column("APPROVAL", Gate),
            new Column("ROLLBACK", step => step.IsTrue("irreversible") ? "irreversible"
                : step.At("rollback").ValueKind is JsonValueKind.Undefined or JsonValueKind.Null ? "none"
                : "yes"));
        foreach (var step in plan.Items("steps"))
        {
            printer.Line($"step {step.Text("step_number")}: {step.Text("reason")} [{string.Join(", ", Rules(step))}]");
            // If the table truncated the command, print it in full, because users approve the exact command.
            if (step.CommandSummary("command") != step.Command("command")) printer.Block(step.Command("command"));
            StepSheet.Print(printer, step);
        }
    }

    /// <summary>
    /// Describes the sandbox profile and its controls. Steps that run on hosts have no sandbox, which is shown in their step details.
    /// </summary>
    private static string Sandbox(List<JsonElement> steps)
    {
        var inside = steps.Where(s => !StepSheet.IsOnHosts(s)).Select(s => $"{s.Text("sandbox_profile")}: {s.Text("controls")}");
        return inside.FirstOrDefault(s => s.Length > 2) ?? (steps.Exists(StepSheet.IsOnHosts) ? "none: the commands run on hosts" : "");
    }

    private static IEnumerable<string> Rules(JsonElement step) => step.Items("rules").Select(r => r.Text("id")).Distinct();

    private static string Gate(JsonElement step)
    {
        if (step.At("gate").ValueKind != JsonValueKind.Object) return "none";
        if (step.IsTrue("gate.automatic")) return "automatic";
        var eligible = step.Text("gate.eligible");
        return eligible.Length > 0 ? $"{step.Text("gate.quorum")} ({eligible})" : step.Text("gate.quorum");
    }
}
