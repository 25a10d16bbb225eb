using Cavra.Actors.Identity;

namespace Cavra.Actors.OnCall;

/// <summary>
/// What a person holds while a schedule has them on call: <c>on-call(payments)</c>. Quorums name it like a group. It comes from the schedule alone,
/// never from a token.
/// </summary>
public static class OnCallRole
{
    /// <summary>The word before the schedule's name.</summary>
    public const string Word = "on-call";

    private const string Start = Word + "(";

    /// <summary>The role of a schedule.</summary>
    public static string Of(string schedule) => $"{Start}{schedule})";

    /// <summary>Whether a role is one of a schedule.</summary>
    public static bool Is(string role) => role.StartsWith(Start, StringComparison.Ordinal);

    /// <summary>The schedule of such a role; null for any other.</summary>
    public static string? ScheduleOf(string role) => Is(role) && role.EndsWith(')') ? role[Start.Length..^1] : null;

    /// <summary>The person with the roles of the schedules that have them on call. What acts for a person is not on call.</summary>
    public static Actor With(Actor actor, IOnCallSchedules schedules) =>
        actor.Owner is null && schedules.RolesOf(actor.Tenant, actor.Subject) is { IsEmpty: false } roles
            ? actor with { Roles = actor.Roles.AddRange(roles) }
            : actor;
}
