using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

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
            var bytes = await HookRequestBodyHelper.ReadInputFileAsync(context, call.GetValue(file), call.CancellationToken);
            using var body = HookRequestBodyHelper.CreateJsonContent(bytes);
            var name = call.GetValue(hook) ?? await GetSingleHookNameAsync(call);
            var result = await call.Api.SendAsync(
                HttpMethod.Post, HookCommands.Resource.GetResourcePath(name) + "/test", body, call.CancellationToken);
            if (call.Printer.TryPrintJson(result)) return ExitCodes.Ok;
            call.Printer.PrintTable(
                result.GetItems("alerts"),
                "the payload contains no alerts",
                new JsonTableColumn("ALERT", "summary"),
                new JsonTableColumn("RULE", "rule"),
                new JsonTableColumn("TICKET", "ticket_id"),
                new JsonTableColumn("RUNBOOK", "runbook_id"),
                new JsonTableColumn("PROFILE", "environment_profile"),
                new JsonTableColumn("INPUTS", a => FormatInputs(a.GetByPath("inputs"))),
                new JsonTableColumn("EXPECTED OUTCOME", FormatExpectedOutcome) { IsWrapped = true });
            foreach (var alert in result.GetItems("alerts"))
                foreach (var rule in alert.GetItems("rules").Where(r => r.GetText("detail").Length > 0))
                    call.Printer.PrintLine($"{alert.GetText("summary")}: rule {rule.GetText("rule")} does not match: {rule.GetText("detail")}");
            if (result.GetInt64OrNull("count") > result.GetItems("alerts").Count())
                call.Printer.PrintStatus($"The payload contains {result.GetText("count")} alerts. Not all of them are shown.");
            return ExitCodes.Ok;
        });
    }

    private static async Task<string> GetSingleHookNameAsync(ApiCommandContext call)
    {
        var hooks = (await call.Api.GetAsync(HookCommands.Resource.CollectionPath + "?limit=200", call.CancellationToken)).GetItems("items")
            .Select(h => h.GetText("name")).ToList();
        return hooks.Count switch
        {
            1 => hooks[0],
            0 => throw new CliFailureException($"no webhooks; add one with: {CliExecutable.Name} hook add", ExitCodes.Failed),
            _ => throw new CliFailureException($"select a webhook: --hook {string.Join('|', hooks)}", ExitCodes.Usage),
        };
    }

    private static string FormatInputs(JsonElement inputs) =>
        inputs.ValueKind == JsonValueKind.Object
            ? string.Join(", ", inputs.EnumerateObject().Select(i => $"{i.Name}={ApiJsonExtensions.ToDisplayString(i.Value)}"))
            : "";

    private static string FormatExpectedOutcome(JsonElement alert) => (alert.GetText("outcome"), alert.GetInt64OrNull("approvals")) switch
    {
        ("started", > 0 and var approvals) => $"started, after {approvals} approval(s)",
        _ => HookCommands.FormatAlertOutcome(alert),
    };
}
