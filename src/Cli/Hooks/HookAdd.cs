using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>
/// Implements <c>cavra hook add</c>, which creates a webhook with one rule from options or with any number of rules from a file.
/// </summary>
internal static class HookAdd
{
    // Fields that the API returns for a webhook but does not accept in a request.
    private static readonly string[] Answered = ["hook_id", "name", "path", "owner", "version", "updated_at", "updated_by"];

    internal static Command Create(CliContext context)
    {
        var name = HookCommands.Kind.Name();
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
        return command.Acting(context, "admin", async call =>
        {
            var hook = call.Value(file) is { } path ? await FromFile(context, path, call.Stop) : new JsonObject
            {
                ["kind"] = call.Value(kind) ?? throw new CliFailureException("specify --kind and --ticket, or --file.", ExitCodes.Usage),
                ["rules"] = new JsonArray(new JsonObject
                {
                    ["name"] = "default",
                    ["when"] = new JsonArray(
                        [.. Pairs("--when", call.Value(when)).Select(w => new JsonObject { ["pointer"] = w.Name, ["equals"] = w.Value })]),
                    ["ticket"] = call.Value(ticket) ?? throw new CliFailureException("specify --kind and --ticket, or --file.", ExitCodes.Usage),
                    ["runbook"] = call.Value(runbook),
                    ["environment_profile"] = call.Value(profile),
                    ["inputs"] = new JsonObject(Pairs("--input", call.Value(inputs)).Select(i => KeyValuePair.Create(i.Name, (JsonNode?)i.Value))),
                    ["on_resolved"] = call.Value(cancel) ? "cancel" : "note",
                }),
            };
            if (!call.Value(replace)) hook["version"] = 0;
            using var body = HookFile.Json(hook);
            var saved = await call.Api.SendAsync(HttpMethod.Put, HookCommands.Kind.Path(call.Value(name)), body, call.Stop);
            if (call.Printer.Json) call.Printer.Document(saved);
            else HookCommands.Print(call, saved.At("hook"));
            HookSecret.Print(call, saved);
            return ExitCodes.Ok;
        });
    }

    private static async Task<JsonObject> FromFile(CliContext context, string path, CancellationToken cancellationToken)
    {
        try
        {
            if (JsonNode.Parse(await HookFile.Read(context, path, cancellationToken)) is not JsonObject hook)
                throw new CliFailureException($"{path} does not contain a JSON object.", ExitCodes.Usage);
            foreach (var member in Answered) hook.Remove(member);
            return hook;
        }
        catch (JsonException e)
        {
            throw new CliFailureException($"{path} is not valid JSON: {e.Message}", ExitCodes.Usage);
        }
    }

    private static IEnumerable<(string Name, string Value)> Pairs(string option, string[]? texts) => (texts ?? [])
        .Select(t => t.Split('=', 2) is [var name, var value]
            ? (name, value)
            : throw new CliFailureException($"{option} {t} must have the format NAME=VALUE.", ExitCodes.Usage))
        .DistinctBy(p => p.name, StringComparer.Ordinal);
}
