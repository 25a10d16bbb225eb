using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// Adds the <c>auto:</c> prefix to a schedule's default ticket for the conditions that test for it. Other conditions get the recorded ticket,
/// because existing policies can match <c>SCHEDULE-</c>.
/// </summary>
internal static class ScheduleTicketFacts
{
    public static Dictionary<string, object?> Apply(Dictionary<string, object?> facts, RequirementCondition condition, ChangeRequest change)
    {
        if (GeneratedTicket.FindScheduleName(change.TicketId, change.Kind) is null)
            return facts;
        if (!condition.Text.Contains(GeneratedTicket.Prefix, StringComparison.Ordinal))
            return facts;
        return new(facts, StringComparer.Ordinal) { ["ticket"] = GeneratedTicket.Prefix + change.TicketId };
    }
}
