using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook</c>, which manages the webhooks that start runs from alerts (see docs/guides/webhooks.md).</summary>
internal static class HookCommands
{
    internal static readonly NamedKind Kind = new("/api/v1/hooks", "hook");

    private static readonly JsonElement NoAlert = JsonElement.Parse("""{"outcome": "no alert"}""");

    internal static Command Create(CliContext context) => new("hook", "Manage webhooks that start runs from alerts")
    {
        HookAdd.Create(context),
        List(context),
        Kind.Show(context, "Show a webhook and its rules (-o json prints the format that hook add --file reads)", Print),
        Kind.Remove(context, "admin", "Remove a webhook and its deliveries without stopping its runs"),
        Deliveries(context),
        HookWaiting.List(context),
        HookWaiting.Drop(context),
        HookTest.Create(context),
        HookSecret.Create(context),
    };

    /// <summary>Returns the URL to which the provider sends alerts.</summary>
    internal static string Address(ApiCall call, JsonElement hook) => call.Api.Target.Api.ToString().TrimEnd('/') + hook.Text("path");

    /// <summary>Formats an alert's outcome as a single line.</summary>
    internal static string Outcome(JsonElement alert)
    {
        var outcome = alert.Text("waits_until").Length > 0 ? "queued" : alert.Text("outcome").Replace('_', ' ');
        var detail = alert.Text("detail");
        return detail.Length == 0 ? outcome : $"{outcome}: {detail}";
    }

    private static Command List(CliContext context) => Kind.List(
        context,
        "List webhooks",
        $"no webhooks; add one with: {ThisCommand.Name} hook add NAME --kind alertmanager --ticket INC-{{{{/labels/alertname}}}} --runbook RUNBOOK",
        new Column("HOOK", "name"),
        new Column("KIND", "kind"),
        new Column("RULES", h => h.Items("rules").Count().ToString(CultureInfo.InvariantCulture)),
        new Column("PATH", "path"),
        new Column("WAITING", h => h.Number("waiting") > 0 ? h.Text("waiting") : ""),
        new Column("UPDATED", h => h.Time("updated_at")),
        new Column("BY", "updated_by"));

    private static Command Deliveries(CliContext context)
    {
        var name = Kind.Name();
        return new Command("deliveries", "List a webhook's recent deliveries and their outcomes") { name }.Acting(context, "viewer", async call =>
        {
            var page = await call.Api.GetAsync(Kind.Path(call.Value(name)) + "/deliveries?limit=50", call.Stop);
            var rows = page.Items("items").SelectMany(d => d.Items("alerts").DefaultIfEmpty(NoAlert).Select(a => (Delivery: d, Alert: a)));
            return call.Printer.Answer(page, () => call.Printer.Table(
                rows.Select(r => new JsonObject { ["delivery"] = JsonObject.Create(r.Delivery), ["alert"] = JsonObject.Create(r.Alert) }.Element()),
                "no deliveries yet",
                new Column("AT", r => r.At("delivery").Time("received_at")),
                new Column("ALERT", "alert.summary"),
                new Column("RULE", "alert.rule"),
                new Column("RUN", "alert.session_id"),
                new Column("OUTCOME", r => Outcome(r.At("alert")))));
        });
    }

    /// <summary>Prints a webhook's settings and rules.</summary>
    internal static void Print(ApiCall call, JsonElement hook)
    {
        call.Printer.Facts(
            ("hook", hook.Text("name")), ("kind", hook.Text("kind")), ("address", Address(call, hook)),
            ("limits", $"{hook.Text("starts_per_minute")} runs per minute, {hook.Text("live_runs")} active runs"),
            ("waiting", hook.Number("waiting") > 0 ? $"{hook.Text("waiting")} alerts; see: {ThisCommand.Name} hook waiting {hook.Text("name")}" : ""),
            ("owner", hook.Text("owner")), ("updated", $"{hook.Time("updated_at")} by {hook.Text("updated_by")}, version {hook.Text("version")}"));
        foreach (var rule in hook.Items("rules"))
        {
            var when = rule.Items("when").Select(Condition);
            call.Printer.Line($"rule {rule.Text("name")}: {(when.Any() ? string.Join(" and ", when) : "every alert")}");
            call.Printer.Line($"  ticket {rule.Text("ticket")}, runbook {(rule.Text("runbook") is { Length: > 0 } id ? id : "matched by ticket")}");
        }
    }

    private static string Condition(JsonElement condition)
    {
        var test = condition.EnumerateObject().FirstOrDefault(m => m.Name != "pointer" && m.Value.ValueKind != JsonValueKind.Null);
        return $"{condition.Text("pointer")} {test.Name?.Replace('_', ' ')} {JsonRead.Shown(test.Value)}";
    }
}
