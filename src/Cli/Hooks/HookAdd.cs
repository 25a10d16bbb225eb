using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary><c>cavra hook add</c>: one rule by options, or all of them from a file.</summary>
internal static class HookAdd
{
    // What the API says of a hook and does not take.
    private static readonly string[] Answered = ["hook_id", "name", "path", "owner", "version", "updated_at", "updated_by"];

    internal static Command Create(CliContext context)
    {
        var name = HookCommands.Kind.Name();
        var file = new Option<string?>("--file", "-f")
        {
            Description = "JSON with kind and rules (docs/guides/webhooks.md); - for standard input.",
            HelpName = "FILE",
        };
        var kind = new Option<string?>("--kind")
        {
            Description = "What delivers to it.",
            HelpName = "alertmanager|grafana|pagerduty|opsgenie|jira|servicenow|generic",
        };
        kind.AcceptOnlyFromAmong("alertmanager", "grafana", "pagerduty", "opsgenie", "jira", "servicenow", "generic");
        var when = new Option<string[]>("--when")
        {
            Description = "Only alerts with this value. May be repeated.",
            HelpName = "/labels/severity=critical",
        };
        var ticket = new Option<string?>("--ticket") { Description = "The runs' ticket.", HelpName = "INC-{{/labels/alertname}}" };
        var runbook = new Option<string?>("--runbook") { Description = "What is run; derived from the ticket when not given.", HelpName = "RUNBOOK" };
        var profile = new Option<string?>("--profile")
        {
            Description = "The environment profile; derived from the runbook when not given.",
            HelpName = "PROFILE",
        };
        var inputs = new Option<string[]>("--input", "-i")
        {
            Description = "An input of the runbook. May be repeated.",
            HelpName = "path={{/labels/mountpoint}}",
        };
        var cancel = new Option<bool>("--cancel-on-resolved") { Description = "Cancel a run that still waits when its alert is resolved." };
        var replace = new Option<bool>("--replace")
        {
            Description = "Replace the hook if there is one with this name; it keeps its address and secret.",
        };
        var command = new Command("add", "Add a hook, and show its address and secret.")
        {
            name, file, kind, when, ticket, runbook, profile, inputs, cancel, replace,
        };
        return command.Acting(context, "admin", async call =>
        {
            var hook = call.Value(file) is { } path ? await FromFile(context, path, call.Stop) : new JsonObject
            {
                ["kind"] = call.Value(kind) ?? throw new CliFailureException("give --kind and --ticket, or --file.", ExitCodes.Usage),
                ["rules"] = new JsonArray(new JsonObject
                {
                    ["name"] = "default",
                    ["when"] = new JsonArray(
                        [.. Pairs("--when", call.Value(when)).Select(w => new JsonObject { ["pointer"] = w.Name, ["equals"] = w.Value })]),
                    ["ticket"] = call.Value(ticket) ?? throw new CliFailureException("give --kind and --ticket, or --file.", ExitCodes.Usage),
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
                throw new CliFailureException($"{path} holds no JSON object.", ExitCodes.Usage);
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
            : throw new CliFailureException($"{option} {t} must look like NAME=VALUE.", ExitCodes.Usage))
        .DistinctBy(p => p.name, StringComparer.Ordinal);
}
