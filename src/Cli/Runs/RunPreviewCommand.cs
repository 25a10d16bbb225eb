using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Refusals;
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
        var verbose = RunCommands.CreateVerboseOption("Show each step in full: its command, the policy rules that apply, who can approve it and what it can access");
        command.Add(verbose);
        return command.WithApiHandler(context, "operator", async call =>
        {
            var plan = await request.SendRequestAsync(call, "/api/v1/executions/preview", null);
            var asksOnce = plan.GetItems("steps").Any(step => step.GetItems("gate.rules").Any(rule => rule.GetText("id") == "gate.once"));
            var mode = asksOnce || request.IsSingleApproval(call) ? "once" : plan.GetText("validation_mode");
            if (mode is "per_step" or "per_phase" && PlanSummaryPrinter.RunsWithoutApproval(plan)) mode = ApprovalModeReader.Automatic;
            return call.Printer.PrintResponse(plan, () =>
            {
                PrintPlan(call.Printer, plan, mode, call.GetValue(verbose));
                RefusalFormatter.PrintNextSteps(call, plan);
            });
        });
    }

    private static void PrintPlan(CliOutputPrinter printer, JsonElement plan, string mode, bool verbose)
    {
        PlanSummaryPrinter.PrintHeadline(printer, plan);
        printer.PrintLine("");
        printer.PrintWrappedFields(
            ("runbook", $"{plan.GetText("runbook_id")} version {plan.GetText("runbook_version")}"),
            ("env", $"{(verbose ? plan.GetText("environment_profile") : EnvironmentProfileSelector.FormatEnvironment(plan))}, approval mode {mode}"),
            ("hosts", PlanSummaryPrinter.FormatHosts(plan)),
            ("sandbox", verbose ? FormatSandbox([.. plan.GetItems("steps").Where(s => !StepDetailsPrinter.IsManualStep(s))]) : ""),
            ("rollback", plan.GetText("point_of_no_return") is { Length: > 0 } lastStep ? $"not possible after step {lastStep}" : ""));
        printer.PrintLine("");
        StepDetailsPrinter.PrintStepTable(
            printer,
            plan,
            new JsonTableColumn("APPROVAL", PlanSummaryPrinter.FormatApproval),
            new JsonTableColumn("ROLLBACK", PlanSummaryPrinter.FormatRollback));
        if (verbose)
        {
            foreach (var step in plan.GetItems("steps")) PrintStep(printer, step);
            return;
        }
        PlanSummaryPrinter.PrintReasons(printer, plan);
        printer.PrintLine("");
        printer.PrintLine("To see each step in full, add --verbose.");
    }

    private static void PrintStep(CliOutputPrinter printer, JsonElement step)
    {
        printer.PrintLine("");
        printer.PrintLine($"step {step.GetText("step_number")}: {step.GetText("name")} ({step.GetText("phase")})");
        if (step.GetCommandText("command") is { Length: > 0 } command) printer.PrintIndented(command);
        printer.PrintWrapped($"{step.GetText("reason")} [{string.Join(", ", GetRuleIds(step))}]", "    policy   ");
        if (step.GetByPath("gate").ValueKind == JsonValueKind.Object) printer.PrintWrapped(FormatApprovalGate(step), "    approval ");
        StepDetailsPrinter.PrintStepDetails(printer, step);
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
        if (step.IsTrue("gate.automatic")) return "automatic";
        var eligible = step.GetText("gate.eligible");
        return eligible.Length > 0 ? $"{step.GetText("gate.quorum")} ({eligible})" : step.GetText("gate.quorum");
    }
}
