using System.CommandLine;
using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook</c>, which manages the webhooks that start runs from alerts (see docs/guides/webhooks.md).</summary>
internal static class HookCommands
{
    internal static readonly ResourceCommandFactory<Hook> Resource = new("hook", client => client.Hooks);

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
    internal static string GetWebhookUrl(ApiCommandContext call, Hook hook) =>
        call.Api.Target.BaseUrl.ToString().TrimEnd('/') + hook.Path;

    /// <summary>Formats an alert's outcome as a single line.</summary>
    internal static string FormatAlertOutcome(string outcome, string detail) =>
        outcome.Replace('_', ' ') + (detail.Length == 0 ? "" : $": {detail}");

    private static Command CreateListCommand(CliContext context) => Resource.CreateListCommand(
        context,
        "List webhooks",
        $"no webhooks; add one with: {CliExecutable.Name} hook add NAME --kind alertmanager --ticket INC-{{{{/labels/alertname}}}} --runbook RUNBOOK",
        new("HOOK", h => h.Name),
        new("KIND", h => h.Kind),
        new("RULES", h => h.Rules.Count.ToString(CultureInfo.InvariantCulture)),
        new("PATH", h => h.Path),
        new("WAITING", h => h.Waiting > 0 ? h.Waiting.ToText() : ""),
        new("UPDATED", h => h.UpdatedAt.ToLocalTimeText()) { IsOptional = true },
        new("BY", h => h.UpdatedBy) { IsOptional = true });

    private static Command CreateDeliveriesCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        return new Command(
            "deliveries",
            "List a webhook's recent deliveries and their outcomes") { name }.WithApiHandler(context,
            "viewer", async call =>
        {
            var page = await call.Client.Hooks[call.GetValue(name)].Deliveries.GetAsync(new() { Limit = 50 }, call.CancellationToken);
            var rows = page.Items.SelectMany(d => d.Alerts.DefaultIfEmpty(DeliveredAlert.Empty).Select(alert => (d.ReceivedAt, Alert: alert)));
            return call.Printer.PrintResponse(page, () => call.Printer.PrintTable(
                rows,
                "no deliveries yet",
                new("AT", r => r.ReceivedAt.ToLocalTimeText()),
                new("ALERT", r => r.Alert.Summary),
                new("RULE", r => r.Alert.Rule),
                new("RUN", r => r.Alert.SessionId.ToText()),
                new("OUTCOME", r => FormatDeliveredAlert(r.Alert))));
        });
    }

    private static string FormatDeliveredAlert(DeliveredAlert alert) =>
        alert.Exists ? FormatAlertOutcome(alert.WaitsUntil is null ? alert.Outcome : "queued", alert.Detail) : "no alert";

    /// <summary>Prints a webhook's settings and rules.</summary>
    internal static void PrintHook(ApiCommandContext call, Hook hook)
    {
        call.Printer.PrintFields(
            ("hook", hook.Name), ("kind", hook.Kind), ("address", GetWebhookUrl(call, hook)),
            ("limits", $"{hook.StartsPerMinute} runs per minute, {hook.LiveRuns} active runs"),
            ("waiting", hook.Waiting > 0
                ? $"{hook.Waiting} alerts; to list them: {CliExecutable.Name} hook waiting {hook.Name}"
                : ""),
            ("owner", hook.Owner),
            ("updated", $"{hook.UpdatedAt.ToLocalTimeText()} by {hook.UpdatedBy}, version {hook.Version}"));
        foreach (var rule in hook.Rules)
        {
            var conditions = rule.When.Select(FormatCondition);
            call.Printer.PrintLine($"rule {rule.Name}: {(conditions.Any() ? string.Join(" and ", conditions) : "every alert")}");
            call.Printer.PrintLine(
                $"  ticket {rule.Ticket}, runbook {(rule.Runbook is { Length: > 0 } id ? id : "matched by ticket")}");
            call.Printer.PrintLine($"  environment {FormatEnvironment(rule.EnvironmentProfile)}");
        }
    }

    internal static void PrintSavedHook(ApiCommandContext call, SavedHook saved)
    {
        PrintHook(call, saved.Hook);
        foreach (var offer in saved.GrantOffers) call.Printer.PrintLine($"runs of rule {offer.Rule}: {GrantRequestCommand.FormatOffer(offer)}");
    }

    private static string FormatEnvironment(string profile)
    {
        if (profile.Length == 0) return "from the runbook";
        if (profile.Contains("{{", StringComparison.Ordinal)) return $"from the alert: {profile}";
        return EnvironmentProfileSelector.FormatEnvironment(profile);
    }

    private static string FormatCondition(HookCondition condition)
    {
        // Read the comparison by position, so that one which a newer server adds is also shown.
        var comparison = ApiValue.From(condition).Properties.FirstOrDefault(field => field.Key != "pointer" && field.Value.Exists);
        return $"{condition.Pointer} {comparison.Key?.Replace('_', ' ')} {comparison.Value}";
    }
}
