using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hooks;

/// <summary>Builds the identity and limits with which a webhook requests runs.</summary>
public static class HookRequestFactory
{
    /// <summary>
    /// Returns the actor that requests a webhook's runs. It has the operator role, and the webhook's owner cannot approve its runs.
    /// </summary>
    public static Actor CreateActor(Hook hook, string? ip) => new()
    {
        Subject = "hook:" + hook.Name,
        Tenant = hook.Tenant,
        Roles = ["operator"],
        Owner = hook.Owner,
        Source = SessionSource.Hook,
        Ip = ip,
    };

    /// <summary>Combines alerts with the webhook's settings into the message for its receiver grain.</summary>
    public static ReceivedAlerts CreateReceivedAlerts(Hook hook, string? ip, ImmutableArray<RoutedAlert> alerts, string body) => new()
    {
        Actor = CreateActor(hook, ip),
        HookName = hook.Name,
        TriggerDigest = GrantBinding.ComputeTriggerDigest(hook),
        Alerts = alerts,
        StartsPerMinute = hook.StartsPerMinute,
        LiveRuns = hook.LiveRuns,
        Body = body,
        System = hook.Kind is HookKind.Jira or HookKind.Servicenow or HookKind.Pagerduty ? hook.Kind.ToWireName() : null,
        Repeats = hook.Kind is HookKind.Alertmanager or HookKind.Grafana,
    };
}
