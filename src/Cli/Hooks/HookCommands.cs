using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook</c>, which manages the webhooks that start runs from alerts (see docs/guides/webhooks.md).</summary>
internal static class HookCommands
{
    internal static readonly ResourceCommandFactory Resource = new("/api/v1/hooks", "hook");

    private static readonly JsonElement NoAlertPlaceholder = JsonElement.Parse("""{"outcome": "no alert"}""");

    internal static Command Create(CliContext context) => new("hook", "Manage webhooks that start runs from alerts")
    {
        HookAddCommand.Create(context),
        HookEditCommand.Create(context),
        CreateListCommand(context),
        Resource.CreateShowCommand(context, "Show a webhook and its rules\n"
            + "With -o json, the output is a definition that you can pass to `cavra hook add HOOK --file FILE`.", PrintHook),
        Resource.CreateRemoveCommand(context, "admin", "Remove a webhook and its delivery history\n"
            + "Runs that the webhook has already started are not stopped."),
        CreateDeliveriesCommand(context),
        HookQueueCommands.CreateWaitingCommand(context),
        HookQueueCommands.CreateDropCommand(context),
        HookTestCommand.Create(context),
        HookSecretCommand.Create(context),
    };

    /// <summary>Returns the URL to which the provider sends alerts.</summary>
    internal static string GetWebhookUrl(ApiCommandContext call, JsonElement hook) =>
        call.Api.Target.BaseUrl.ToString().TrimEnd('/') + hook.GetText("path");

    /// <summary>Formats an alert's outcome as a single line.</summary>
    internal static string FormatAlertOutcome(JsonElement alert)
    {
        var outcome = alert.GetText("waits_until").Length > 0 ? "queued" : alert.GetText("outcome").Replace('_', ' ');
        var detail = alert.GetText("detail");
        return detail.Length == 0 ? outcome : $"{outcome}: {detail}";
    }

    private static Command CreateListCommand(CliContext context) => Resource.CreateListCommand(
        context,
        "List webhooks",
        $"no webhooks; add one with: {CliExecutable.Name} hook add NAME --kind alertmanager --ticket INC-{{{{/labels/alertname}}}} --runbook RUNBOOK",
        new JsonTableColumn("HOOK", "name"),
        new JsonTableColumn("KIND", "kind"),
        new JsonTableColumn("RULES", h => h.GetItems("rules").Count().ToString(CultureInfo.InvariantCulture)),
        new JsonTableColumn("PATH", "path"),
        new JsonTableColumn("WAITING", h => h.GetInt64OrNull("waiting") > 0 ? h.GetText("waiting") : ""),
        new JsonTableColumn("UPDATED", h => h.GetLocalTimeText("updated_at")) { IsOptional = true },
        new JsonTableColumn("BY", "updated_by") { IsOptional = true });

    private static Command CreateDeliveriesCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        return new Command(
            "deliveries",
            "List a webhook's recent deliveries and their outcomes") { name }.WithApiHandler(context,
            "viewer", async call =>
        {
            var page = await call.Api.GetAsync(Resource.GetResourcePath(call.GetValue(name)) + "/deliveries?limit=50", call.CancellationToken);
            var rows = page.GetItems("items")
                .SelectMany(d => d.GetItems("alerts").DefaultIfEmpty(NoAlertPlaceholder).Select(a => (Delivery: d, Alert: a)));
            return call.Printer.PrintResponse(page, () => call.Printer.PrintTable(
                rows.Select(
                    r => new JsonObject { ["delivery"] = JsonObject.Create(r.Delivery), ["alert"] = JsonObject.Create(r.Alert) }.ToJsonElement()),
                "no deliveries yet",
                new JsonTableColumn("AT", r => r.GetByPath("delivery").GetLocalTimeText("received_at")),
                new JsonTableColumn("ALERT", "alert.summary"),
                new JsonTableColumn("RULE", "alert.rule"),
                new JsonTableColumn("RUN", "alert.session_id"),
                new JsonTableColumn("OUTCOME", r => FormatAlertOutcome(r.GetByPath("alert")))));
        });
    }

    /// <summary>Prints a webhook's settings and rules.</summary>
    internal static void PrintHook(ApiCommandContext call, JsonElement hook)
    {
        call.Printer.PrintFields(
            ("hook", hook.GetText("name")), ("kind", hook.GetText("kind")), ("address", GetWebhookUrl(call, hook)),
            ("limits", $"{hook.GetText("starts_per_minute")} runs per minute, {hook.GetText("live_runs")} active runs"),
            ("waiting", hook.GetInt64OrNull("waiting") > 0
                ? $"{hook.GetText("waiting")} alerts; to list them: {CliExecutable.Name} hook waiting {hook.GetText("name")}"
                : ""),
            ("owner", hook.GetText("owner")),
            ("updated", $"{hook.GetLocalTimeText("updated_at")} by {hook.GetText("updated_by")}, version {hook.GetText("version")}"));
        foreach (var rule in hook.GetItems("rules"))
        {
            var conditions = rule.GetItems("when").Select(FormatCondition);
            call.Printer.PrintLine($"rule {rule.GetText("name")}: {(conditions.Any() ? string.Join(" and ", conditions) : "every alert")}");
            call.Printer.PrintLine(
                $"  ticket {rule.GetText("ticket")}, runbook {(rule.GetText("runbook") is { Length: > 0 } id ? id : "matched by ticket")}");
        }
    }

    private static string FormatCondition(JsonElement condition)
    {
        var comparison = condition.EnumerateObject().FirstOrDefault(m => m.Name != "pointer" && m.Value.ValueKind != JsonValueKind.Null);
        return $"{condition.GetText("pointer")} {comparison.Name?.Replace('_', ' ')} {ApiJsonExtensions.ToDisplayString(comparison.Value)}";
    }
}
