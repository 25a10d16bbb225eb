using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>
/// Implements <c>cavra hook add</c>, which creates a webhook with one rule from options or with any number of rules from a file.
/// </summary>
internal static class HookAddCommand
{
    // Fields that the API returns for a webhook but does not accept in a request.
    private static readonly string[] ReadOnlyFields = ["hook_id", "name", "path", "owner", "version", "updated_at", "updated_by"];

    internal static Command Create(CliContext context)
    {
        var name = HookCommands.Resource.CreateNameArgument();
        var file = new Option<string?>("--file", "-f")
        {
            Description = "JSON file with the webhook's provider kind and rules, or - for standard input (see docs/guides/webhooks.md)",
            HelpName = "FILE",
        };
        var kind = new Option<string?>("--kind")
        {
            Description = "Provider that sends the alerts",
            HelpName = "alertmanager|grafana|pagerduty|opsgenie|jira|servicenow|generic",
        };
        kind.AcceptOnlyFromAmong("alertmanager", "grafana", "pagerduty", "opsgenie", "jira", "servicenow", "generic");
        var when = new Option<string[]>("--when")
        {
            Description = "Match only alerts with this field value (repeatable)",
            HelpName = "/labels/severity=critical",
        };
        var ticket = new Option<string?>("--ticket") { Description = "Ticket ID template for the runs", HelpName = "INC-{{/labels/alertname}}" };
        var runbook = new Option<string?>("--runbook")
        {
            Description = "Runbook to start (default: the runbook that matches the ticket)",
            HelpName = "RUNBOOK",
        };
        var profile = new Option<string?>("--profile")
        {
            Description = "Environment profile (default: inferred from the runbook)",
            HelpName = "PROFILE",
        };
        var inputs = new Option<string[]>("--input", "-i")
        {
            Description = "Runbook input (repeatable)",
            HelpName = "path={{/labels/mountpoint}}",
        };
        var cancel = new Option<bool>("--cancel-on-resolved") { Description = "Cancel a waiting run when its alert is resolved" };
        var replace = new Option<bool>("--replace")
        {
            Description = "Replace an existing webhook, keeping its URL and secret",
        };
        var command = new Command("add", "Add a webhook and print its URL and secret")
        {
            name, file, kind, when, ticket, runbook, profile, inputs, cancel, replace,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var hook = call.GetValue(file) is { } path ? await ReadHookDefinitionAsync(context, path, call.CancellationToken) : new JsonObject
            {
                ["kind"] = call.GetValue(kind) ?? throw new CliFailureException("specify --kind and --ticket, or --file.", ExitCodes.Usage),
                ["rules"] = new JsonArray(new JsonObject
                {
                    ["name"] = "default",
                    ["when"] = new JsonArray(
                        [.. ParseNameValuePairs("--when", call.GetValue(when))
                            .Select(w => new JsonObject { ["pointer"] = w.Name, ["equals"] = w.Value })]),
                    ["ticket"] = call.GetValue(ticket) ?? throw new CliFailureException("specify --kind and --ticket, or --file.", ExitCodes.Usage),
                    ["runbook"] = call.GetValue(runbook),
                    ["environment_profile"] = call.GetValue(profile),
                    ["inputs"] = new JsonObject(
                        ParseNameValuePairs("--input", call.GetValue(inputs)).Select(i => KeyValuePair.Create(i.Name, (JsonNode?)i.Value))),
                    ["on_resolved"] = call.GetValue(cancel) ? "cancel" : "note",
                }),
            };
            if (!call.GetValue(replace)) hook["version"] = 0;
            using var body = HookRequestBodyHelper.CreateJsonContent(hook);
            var saved = await call.Api.SendAsync(
                HttpMethod.Put, HookCommands.Resource.GetResourcePath(call.GetValue(name)), body, call.CancellationToken);
            if (call.Printer.IsJson) call.Printer.PrintJson(saved);
            else HookCommands.PrintHook(call, saved.GetByPath("hook"));
            HookSecretCommand.PrintNewSecret(call, saved);
            return ExitCodes.Ok;
        });
    }

    private static async Task<JsonObject> ReadHookDefinitionAsync(CliContext context, string path, CancellationToken cancellationToken)
    {
        try
        {
            if (JsonNode.Parse(await HookRequestBodyHelper.ReadInputFileAsync(context, path, cancellationToken)) is not JsonObject hook)
                throw new CliFailureException($"{path} does not contain a JSON object.", ExitCodes.Usage);
            foreach (var member in ReadOnlyFields) hook.Remove(member);
            return hook;
        }
        catch (JsonException e)
        {
            throw new CliFailureException($"{path} is not valid JSON: {e.Message}", ExitCodes.Usage);
        }
    }

    private static IEnumerable<(string Name, string Value)> ParseNameValuePairs(string option, string[]? texts) => (texts ?? [])
        .Select(t => t.Split('=', 2) is [var name, var value]
            ? (name, value)
            : throw new CliFailureException($"{option} {t} must have the format NAME=VALUE.", ExitCodes.Usage))
        .DistinctBy(p => p.name, StringComparer.Ordinal);
}
