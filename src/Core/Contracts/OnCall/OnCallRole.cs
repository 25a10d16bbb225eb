using Cavra.Actors.Identity;

namespace Cavra.Actors.OnCall;

/// <summary>
/// Formats and parses the role that a person has while on call, such as <c>on-call(payments)</c>. Quorums refer to it like a group. The
/// role comes only from the schedule, never from a token.
/// </summary>
public static class OnCallRole
{
    /// <summary>The keyword that precedes the schedule name.</summary>
    public const string Word = "on-call";

    private const string Start = Word + "(";

    public static string Of(string schedule) => $"{Start}{schedule})";

    public static bool Is(string role) => role.StartsWith(Start, StringComparison.Ordinal);

    /// <summary>Returns the schedule name in an on-call role, or null for any other role.</summary>
    public static string? ScheduleOf(string role) => Is(role) && role.EndsWith(')') ? role[Start.Length..^1] : null;

    /// <summary>
    /// Returns the actor with its current on-call roles added. Automation that acts for a person does not get that person's on-call roles.
    /// </summary>
    public static Actor With(Actor actor, IOnCallSchedules schedules) =>
        actor.Owner is null && schedules.RolesOf(actor.Tenant, actor.Subject) is { IsEmpty: false } roles
            ? actor with { Roles = actor.Roles.AddRange(roles) }
            : actor;
}
