using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Implements <c>cavra host check</c>, which lists the sudo or doas rules that a runbook needs on a host and reports which are missing.
/// </summary>
internal static class HostCheckCommand
{
    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Resource.CreateNameArgument();
        var runbook = new Option<string>("--for") { Description = "Runbook to check", Required = true, HelpName = "RUNBOOK" };
        var input = new Option<string[]>("--input", "-i")
        {
            Description = "Value for a runbook input (repeatable)",
            AllowMultipleArgumentsPerToken = true,
            HelpName = "NAME=VALUE",
        };
        var key = new Option<string?>("--identity") { Description = "SSH private key file for logging in to the host (default: your SSH keys)", HelpName = "FILE" };
        var configuration = new Option<string?>("--ssh-config")
        {
            Description = "SSH configuration file to use instead of your own",
            HelpName = "FILE",
        };
        var command = new Command("check", "Show the sudoers rules that a runbook needs on a host, and which of them are missing")
        {
            name, runbook, input, key, configuration,
        };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var host = await call.Client.Hosts[call.GetValue(name)].GetAsync(call.CancellationToken);
            var plan = await PreviewPlanAsync(call, host, call.GetValue(runbook)!, call.GetValue(input) ?? []);
            var requiredRules = RequiredSudoRule.FromPlan(plan, host);
            string[] options =
            [
                .. call.GetValue(key) is { } file ? new[] { "-i", file } : [],
                .. call.GetValue(configuration) is { } configFile ? new[] { "-F", configFile } : [],
            ];
            var (checkedRules, problem) = requiredRules.Count == 0
                ? (requiredRules, "")
                : await new SudoPermissionChecker(context, host, options).CheckRulesAsync(requiredRules);
            if (call.Printer.IsJson) call.Printer.PrintJson(BuildJsonResult(host, checkedRules ?? requiredRules, problem));
            else if (requiredRules.Count == 0) call.Printer.PrintLine(FormatNoRulesMessage(plan, host));
            else PrintRules(call, host, checkedRules ?? requiredRules, problem);
            return (checkedRules ?? requiredRules).Any(r => r.IsAllowed == false) ? ExitCodes.Failed : ExitCodes.Ok;
        });
    }

    private static async Task<PreviewSheet> PreviewPlanAsync(ApiCommandContext call, InventoryHost host, string runbook, string[] inputArguments)
    {
        var request = new PreviewRequest
        {
            TicketId = "CHECK-" + Guid.NewGuid().ToString("N")[..8],
            RunbookId = runbook,
            EnvironmentProfile = host.Environment switch { "prod" => "prod-standard", "staging" => "staging-standard", _ => "dev-flex" },
            Inputs = await InputArgumentParser.ResolveInputsAsync(call, runbook, inputArguments),
        };
        return await call.Client.Executions.Preview.PostAsync(request, call.CancellationToken);
    }

    private static ApiValue BuildJsonResult(InventoryHost host, IReadOnlyList<RequiredSudoRule> rules, string problem)
    {
        var rights = rules.Select(rule =>
            new SudoRuleReport(rule.StepNumber, rule.IsRollback, rule.RunAsUser, rule.IsAllowed, rule.FormatConfigLines(host)));
        var report = new HostCheckReport(host.Name, HostCommands.NullIfEmpty(problem), [.. rights]);
        return ApiValue.Serialize(report, HostReportJsonContext.Default.HostCheckReport);
    }

    /// <summary>Explains why no rules are needed. Often the runbook does not target the host being checked.</summary>
    private static string FormatNoRulesMessage(PreviewSheet plan, InventoryHost host) =>
        plan.Steps.Any(step => step.Hosts.Contains(host.Name))
            ? $"no step runs as another user on {host.Name}"
            : $"no step targets {host.Name}. If an input selects the hosts, pass --input NAME={host.Name}";

    private static void PrintRules(ApiCommandContext call, InventoryHost host, IReadOnlyList<RequiredSudoRule> rules, string problem)
    {
        var name = host.Name;
        var file = host.BecomeMethod == "doas" ? "/etc/doas.conf" : "sudoers: visudo -f /etc/sudoers.d/cavra";
        call.Printer.PrintLine($"# {name}, {file}");
        foreach (var rule in rules)
        {
            var state = rule.IsAllowed switch { true => "already allowed", false => "MISSING", _ => "not checked" };
            call.Printer.PrintLine($"# step {rule.StepNumber}{(rule.IsRollback ? " (rollback)" : "")}: {state}");
            var lines = rule.FormatConfigLines(host);
            foreach (var line in lines) call.Printer.PrintLine(line);
            if (lines.Count == 0)
                call.Printer.PrintLine(
                    "# a sudoers rule cannot match this exact command; put it in a root-owned script and allow that script instead");
        }

        if (problem.Length > 0)
            call.Printer.PrintStatus(
                $"Could not log in to {name} from this machine, so the sudoers rules were not checked and may lack full command paths: {problem}");
    }
}
