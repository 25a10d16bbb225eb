using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook test</c>, which evaluates a payload against a webhook's rules without starting a run.</summary>
internal static class HookTestCommand
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "JSON payload from the provider, or - for standard input" };
        var hook = new Option<string?>("--hook")
        {
            Description = "Name of the webhook to test (optional if only one webhook exists)",
            HelpName = "NAME",
        };
        var command = new Command("test", "Test how a webhook would handle an alert payload, without starting a run") { file, hook };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var bytes = Encoding.UTF8.GetBytes(await HookRequestBodyHelper.ReadInputFileAsync(context, call.GetValue(file), call.CancellationToken));
            using var body = HookRequestBodyHelper.CreateJsonContent(bytes);
            var name = call.GetValue(hook) ?? await GetSingleHookNameAsync(call);
            var result = await call.Client.Hooks[name].Test.PostAsync(body, call.CancellationToken);
            if (call.Printer.TryPrintJson(result)) return ExitCodes.Ok;
            call.Printer.PrintTable(
                result.Alerts,
                "the payload contains no alerts",
                new("ALERT", a => a.Summary),
                new("RULE", a => a.Rule),
                new("TICKET", a => a.TicketId),
                new("RUNBOOK", a => a.RunbookId),
                new("PROFILE", a => a.EnvironmentProfile),
                new("INPUTS", a => FormatInputs(a.Inputs)),
                new("EXPECTED OUTCOME", FormatExpectedOutcome) { IsWrapped = true });
            foreach (var alert in result.Alerts)
                foreach (var rule in alert.Rules.Where(r => r.Detail.Length > 0))
                    call.Printer.PrintLine($"{alert.Summary}: rule {rule.Rule} does not match: {rule.Detail}");
            if (result.Count > result.Alerts.Count)
                call.Printer.PrintStatus($"The payload contains {result.Count} alerts. Not all of them are shown.");
            return ExitCodes.Ok;
        });
    }

    private static async Task<string> GetSingleHookNameAsync(ApiCommandContext call)
    {
        var hooks = (await call.Client.Hooks.GetAsync(new() { Limit = 200 }, call.CancellationToken)).Items.Select(h => h.Name).ToList();
        return hooks.Count switch
        {
            1 => hooks[0],
            0 => throw new CliFailureException($"no webhooks; add one with: {CliExecutable.Name} hook add", ExitCodes.Failed),
            _ => throw new CliFailureException($"select a webhook: --hook {string.Join('|', hooks)}", ExitCodes.Usage),
        };
    }

    private static string FormatInputs(ApiValue inputs) => string.Join(", ", inputs.Properties.Select(input => $"{input.Key}={input.Value.Text}"));

    private static string FormatExpectedOutcome(TriedAlert alert) => (alert.Outcome, alert.Approvals) switch
    {
        ("started", > 0 and var approvals) => $"started, after {approvals} approval(s)",
        _ => HookCommands.FormatAlertOutcome(alert.Outcome, alert.Detail),
    };
}
