using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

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
            var plan = await request.PreviewAsync(call);
            var asksOnce = plan.Steps.Any(step => step.Gate.Rules.Any(rule => rule.Id == "gate.once"));
            var mode = asksOnce || request.IsSingleApproval(call) ? "once" : plan.ValidationMode;
            if (mode is "per_step" or "per_phase" && PlanSummaryPrinter.RunsWithoutApproval(plan)) mode = ApprovalModeReader.Automatic;
            return call.Printer.PrintResponse(plan, () =>
            {
                PrintPlan(call.Printer, plan, mode, call.GetValue(verbose));
                RefusalFormatter.PrintNextSteps(call, plan);
            });
        });
    }

    private static void PrintPlan(CliOutputPrinter printer, PreviewSheet plan, string mode, bool verbose)
    {
        PlanSummaryPrinter.PrintHeadline(printer, plan);
        printer.PrintLine("");
        printer.PrintWrappedFields(
            ("runbook", $"{plan.RunbookId} version {plan.RunbookVersion}"),
            ("env", $"{(verbose ? plan.EnvironmentProfile : EnvironmentProfileSelector.FormatEnvironment(plan.EnvironmentProfile))}, "
                + $"approval mode {mode}"),
            ("hosts", PlanSummaryPrinter.FormatHosts(plan)),
            ("sandbox", verbose ? FormatSandbox([.. plan.Steps.Where(s => !StepDetailsPrinter.IsManualStep(s))]) : ""),
            ("rollback", FormatPointOfNoReturn(plan)));
        printer.PrintLine("");
        StepTablePrinter.PrintPlan(printer, plan);
        if (verbose)
        {
            foreach (var step in plan.Steps) PrintStep(printer, step);
            return;
        }
        PlanSummaryPrinter.PrintReasons(printer, plan);
        printer.PrintLine("");
        printer.PrintLine("To see each step in full, add --verbose.");
    }

    private static string FormatPointOfNoReturn(PreviewSheet plan)
    {
        if (plan.PointOfNoReturn is not { } number) return "";
        var label = plan.Steps.FirstOrDefault(step => step.StepNumber == number)?.Label;
        return string.IsNullOrEmpty(label) ? $"not possible after step {number}" : $"not possible after “{label}”";
    }

    private static void PrintStep(CliOutputPrinter printer, PreviewStep step)
    {
        printer.PrintLine("");
        printer.PrintLine($"step {step.StepNumber}: {Sessions.StepLabeler.FormatName(step.Name)} ({step.Phase})");
        if (step.Command.ToWrittenText() is { Length: > 0 } command) printer.PrintIndented(command);
        printer.PrintWrapped($"{step.Reason} [{string.Join(", ", GetRuleIds(step))}]", "    policy   ");
        if (step.Gate.Exists) printer.PrintWrapped(FormatApprovalGate(step), "    approval ");
        StepDetailsPrinter.PrintStepDetails(printer, step);
    }

    /// <summary>
    /// Describes the sandbox profile and its controls. Steps that run on hosts have no sandbox, which is shown in their step details.
    /// </summary>
    private static string FormatSandbox(List<PreviewStep> steps)
    {
        var sandboxes = steps.Where(s => !StepDetailsPrinter.RunsOnHosts(s)).Select(s => $"{s.SandboxProfile}: {s.Controls.ToText()}");
        return sandboxes.FirstOrDefault(s => s.Length > 2) ?? (steps.Exists(StepDetailsPrinter.RunsOnHosts) ? "none (the commands run on the target hosts)" : "");
    }

    private static IEnumerable<string> GetRuleIds(PreviewStep step) => step.Rules.Select(r => r.Id).Distinct();

    private static string FormatApprovalGate(PreviewStep step)
    {
        if (step.Gate.Automatic) return "automatic";
        var eligible = step.Gate.Eligible.ToText();
        return eligible.Length > 0 ? $"{step.Gate.Quorum} ({eligible})" : step.Gate.Quorum;
    }
}
