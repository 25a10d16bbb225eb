using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run preview</c>, which shows what a run would do without creating it.</summary>
internal static class RunPreviewCommand
{
    internal static Command Create(CliContext context)
    {
        var request = new SessionRequestOptions();
        var command = new Command("preview", "Preview a run's steps, policy decisions and approvals without starting it");
        request.AddToCommand(command);
        return command.WithApiHandler(context, "operator", async call =>
        {
            var plan = await request.SendRequestAsync(call, "/api/v1/executions/preview", null);
            return call.Printer.PrintResponse(plan, () => PrintPlan(call.Printer, plan));
        });
    }

    private static void PrintPlan(CliOutputPrinter printer, JsonElement plan)
    {
        printer.PrintFields(
            ("runbook", $"{plan.GetText("runbook_id")} version {plan.GetText("runbook_version")}"),
            ("profile", plan.GetText("environment_profile")),
            ("sandbox", FormatSandbox([.. plan.GetItems("steps").Where(s => !StepDetailsPrinter.IsManualStep(s))])),
            ("approvals", plan.GetText("validation_mode")),
            ("can start", plan.IsTrue("awaits_worker") ? "not until an eligible worker connects" : plan.GetText("startable")),
            ("rollback", plan.GetText("point_of_no_return") is { Length: > 0 } lastStep ? $"not possible after step {lastStep}" : ""));
        foreach (var problem in plan.GetItems("problems"))
        {
            printer.PrintLine(
                "problem    "
                    + (problem.ValueKind == JsonValueKind.Object
                        ? $"{problem.GetText("code")}: {problem.GetText("detail")}"
                        : ApiJsonExtensions.ToDisplayString(problem))
            );
        }
        foreach (var warning in plan.GetItems("warnings")) printer.PrintLine("warning    " + ApiJsonExtensions.ToDisplayString(warning));
        StepDetailsPrinter.PrintStepTable(
            printer,
            plan,
            new JsonTableColumn("VERDICT", step => step.GetText("omitted").Length > 0 ? "skipped" : step.GetText("verdict")),
            new JsonTableColumn("APPROVAL", FormatApprovalGate),
            new JsonTableColumn("ROLLBACK", step => step.IsTrue("irreversible") ? "irreversible"
                : step.GetByPath("rollback").ValueKind is JsonValueKind.Undefined or JsonValueKind.Null ? "none"
                : "yes"));
        foreach (var step in plan.GetItems("steps"))
        {
            printer.PrintLine($"step {step.GetText("step_number")}: {step.GetText("reason")} [{string.Join(", ", GetRuleIds(step))}]");
            // If the table truncated the command, print it in full, because users approve the exact command.
            if (step.GetCommandSummary("command") != step.GetCommandText("command")) printer.PrintIndented(step.GetCommandText("command"));
            StepDetailsPrinter.PrintStepDetails(printer, step);
        }
    }

    /// <summary>
    /// Describes the sandbox profile and its controls. Steps that run on hosts have no sandbox, which is shown in their step details.
    /// </summary>
    private static string FormatSandbox(List<JsonElement> steps)
    {
        var sandboxes = steps.Where(s => !StepDetailsPrinter.RunsOnHosts(s)).Select(s => $"{s.GetText("sandbox_profile")}: {s.GetText("controls")}");
        return sandboxes.FirstOrDefault(s => s.Length > 2) ?? (steps.Exists(StepDetailsPrinter.RunsOnHosts) ? "none (the commands run on the target hosts)" : "");
    }

    private static IEnumerable<string> GetRuleIds(JsonElement step) => step.GetItems("rules").Select(r => r.GetText("id")).Distinct();

    private static string FormatApprovalGate(JsonElement step)
    {
        if (step.GetByPath("gate").ValueKind != JsonValueKind.Object) return "none";
        if (step.IsTrue("gate.automatic")) return "automatic";
        var eligible = step.GetText("gate.eligible");
        return eligible.Length > 0 ? $"{step.GetText("gate.quorum")} ({eligible})" : step.GetText("gate.quorum");
    }
}
