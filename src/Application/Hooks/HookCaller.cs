using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Hooks;

/// <summary>As whom a hook asks for runs, and under which limits.</summary>
public static class HookCaller
{
    /// <summary>The hook as the requester of its runs: an operator whose owner cannot approve them.</summary>
    public static Actor ActorOf(Hook hook, string? ip) => new()
    {
        Subject = "hook:" + hook.Name,
        Tenant = hook.Tenant,
        Roles = ["operator"],
        Owner = hook.Owner,
        Source = SessionSource.Hook,
        Ip = ip,
    };

    /// <summary>Alerts of a hook, for its receiver.</summary>
    public static ReceivedAlerts Received(Hook hook, string? ip, ImmutableArray<RoutedAlert> alerts, string body) => new()
    {
        Actor = ActorOf(hook, ip),
        HookName = hook.Name,
        Alerts = alerts,
        StartsPerMinute = hook.StartsPerMinute,
        LiveRuns = hook.LiveRuns,
        Body = body,
        System = hook.Kind is HookKind.Jira or HookKind.Servicenow or HookKind.Pagerduty ? hook.Kind.WireName() : null,
        Repeats = hook.Kind is HookKind.Alertmanager or HookKind.Grafana,
    };
}
