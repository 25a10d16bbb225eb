using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Selects a runbook for a ticket using the runbooks' <c>match</c> rules. Anything other than exactly one match is reported as
/// <c>runbook_not_derivable</c>.
/// </summary>
public static class TicketRunbookMatcher
{
    /// <summary>
    /// Returns the runbooks whose rule matches the ticket. Callers must require exactly one result, because guessing between runbooks is
    /// unsafe. The service is compared only if the ticket's service is known. A generated ticket matches nothing.
    /// </summary>
    public static IReadOnlyList<T> FindMatchingRunbooks<T>(
        IEnumerable<T> runbooks, Func<T, RunbookMatch?> getRule, string ticketId, string? service = null) =>
        GeneratedTicket.IsGenerated(ticketId) ? [] : [.. runbooks.Where(r => getRule(r) is { } rule && MatchesTicket(rule, ticketId, service))];

    private static bool MatchesTicket(RunbookMatch rule, string ticketId, string? service) =>
        (rule.TicketPrefix is null || ticketId.StartsWith(rule.TicketPrefix, StringComparison.Ordinal))
        && (rule.Service is null || service is null || rule.Service == service)
        && (rule.TicketPrefix is not null || (rule.Service is not null && service is not null));
}
