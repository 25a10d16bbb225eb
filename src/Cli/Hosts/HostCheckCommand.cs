using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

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
            var host = await call.Api.GetAsync(HostCommands.Resource.GetResourcePath(call.GetValue(name)), call.CancellationToken);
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

    private static async Task<JsonElement> PreviewPlanAsync(ApiCommandContext call, JsonElement host, string runbook, IReadOnlyList<string> inputArgs)
    {
        var inputs = (await InputArgumentParser.ResolveInputsAsync(call, runbook, inputArgs))
            .Select(input => (Name: input.Key, Value: input.Value.Json)).ToList();
        var profile = host.GetText("environment") switch { "prod" => "prod-standard", "staging" => "staging-standard", _ => "dev-flex" };
        return await call.Api.PostAsync("/api/v1/executions/preview", json =>
        {
            json.WriteString("ticket_id", "CHECK-" + Guid.NewGuid().ToString("N")[..8]);
            json.WriteString("runbook_id", runbook);
            json.WriteString("environment_profile", profile);
            json.WriteStartObject("inputs");
            foreach (var (name, value) in inputs)
            {
                json.WritePropertyName(name);
                value.WriteTo(json);
            }

            json.WriteEndObject();
        }, null, call.CancellationToken);
    }

    private static JsonElement BuildJsonResult(JsonElement host, IReadOnlyList<RequiredSudoRule> rules, string problem) =>
        new JsonObject
        {
            ["host"] = host.GetText("name"),
            ["problem"] = problem.Length > 0 ? problem : null,
            ["rights"] = new JsonArray([.. rules.Select(r => new JsonObject
            {
                ["step_number"] = r.StepNumber,
                ["is_rollback"] = r.IsRollback,
                ["account"] = r.RunAsUser,
                ["allowed"] = r.IsAllowed,
                ["lines"] = new JsonArray([.. r.FormatConfigLines(host).Select(l => JsonValue.Create(l))]),
            })]),
        }.ToJsonElement();

    /// <summary>Explains why no rules are needed. Often the runbook does not target the host being checked.</summary>
    private static string FormatNoRulesMessage(JsonElement plan, JsonElement host) =>
        plan.GetItems("steps").Any(s => s.GetItems("hosts").Any(h => ApiJsonExtensions.ToDisplayString(h) == host.GetText("name")))
            ? $"no step runs as another user on {host.GetText("name")}"
            : $"no step targets {host.GetText("name")}. If an input selects the hosts, pass --input NAME={host.GetText("name")}";

    private static void PrintRules(ApiCommandContext call, JsonElement host, IReadOnlyList<RequiredSudoRule> rules, string problem)
    {
        var name = host.GetText("name");
        var file = host.GetText("become_method") == "doas" ? "/etc/doas.conf" : "sudoers: visudo -f /etc/sudoers.d/cavra";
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
