using Cavra.Actors.Identity;

namespace Cavra.Actors.OnCall;

/// <summary>
/// Formats and parses the role that a person has while on call, such as <c>on-call(payments)</c>. Quorums refer to it like a group. The
/// role comes only from the schedule, never from a token.
/// </summary>
public static class OnCallRole
{
    /// <summary>The keyword that precedes the schedule name.</summary>
    public const string Keyword = "on-call";

    private const string RolePrefix = Keyword + "(";

    public static string ForSchedule(string schedule) => $"{RolePrefix}{schedule})";

    public static bool IsOnCallRole(string role) => role.StartsWith(RolePrefix, StringComparison.Ordinal);

    /// <summary>Returns the schedule name in an on-call role, or null for any other role.</summary>
    public static string? GetScheduleName(string role) => IsOnCallRole(role) && role.EndsWith(')') ? role[RolePrefix.Length..^1] : null;

    /// <summary>
    /// Returns the actor with its current on-call roles added. Automation that acts for a person does not get that person's on-call roles.
    /// </summary>
    public static Actor AddOnCallRoles(Actor actor, IOnCallDirectory schedules) =>
        actor.Owner is null && schedules.GetOnCallRoles(actor.Tenant, actor.Subject) is { IsEmpty: false } roles
            ? actor with { Roles = actor.Roles.AddRange(roles) }
            : actor;
}
