using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Investigations;

/// <summary>
/// Decides whose commands without a ticket go to an investigation. Joining applies everywhere. A user who only names its ticket in a
/// command visits it from that terminal, so that the ticket's undo does not reverse unrelated work.
/// </summary>
internal static class ParticipantRules
{
    private const int MaxVisitsPerPerson = 20;
    private const int RecentRunCount = 20;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan MaxCommandDuration = TimeSpan.FromDays(1);

    /// <summary>Saves most commands a write.</summary>
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);

    /// <summary>Returns the same investigation if nothing changes.</summary>
    /// <param name="terminal">The terminal of a visit, or null to join.</param>
    internal static Investigation Add(Investigation investigation, string subject, string? terminal, DateTimeOffset now)
    {
        var isNew = !investigation.People.Contains(subject);
        var own = investigation.Visits.Where(visit => visit.Subject == subject).ToList();
        if (isNew ? investigation.People.Length >= Investigation.MaxListedParticipants : own.Count == 0)
            return investigation;
        if (own.Exists(visit => visit.Terminal == terminal && now - visit.UsedAt < RenewalInterval))
            return investigation;

        TicketVisit[] kept = terminal is null || GeneratedTicket.IsGenerated(investigation.TicketId)
            ? []
            : [.. own.Where(visit => visit.Terminal != terminal).TakeLast(MaxVisitsPerPerson - 1), new(subject, terminal, now)];
        return investigation with
        {
            People = isNew ? investigation.People.Add(subject) : investigation.People,
            Visits = [.. investigation.Visits.Where(visit => visit.Subject != subject), .. kept],
        };
    }

    /// <summary>Returns whether the actor has only visited the investigation, and not lately from this terminal.</summary>
    internal static async Task<bool> HasLapsedAsync(
        Investigation investigation, Actor actor, string terminal, DateTimeOffset now, ISessionReader sessions, CancellationToken cancellationToken)
    {
        var own = investigation.Visits.Where(visit => visit.Subject == actor.Subject).ToList();
        if (own.Find(visit => visit.Terminal == terminal) is not { } latest || now - latest.UsedAt > MaxCommandDuration)
            return own.Count > 0;
        if (now - latest.UsedAt <= IdleTimeout)
            return false;

        // A terminal is not idle while its last command waits for approval or runs.
        var filter = new SessionFilter { ParentId = investigation.InvestigationId, Limit = RecentRunCount, IncludeSteps = false };
        var runs = await sessions.ListRowsAsync(actor.Tenant, filter, cancellationToken);
        return !runs.Items.Any(run =>
            run.RequestedBy == actor.Subject && run.CreatedAt - latest.UsedAt <= RenewalInterval * 2 && now - run.CompletedAt <= IdleTimeout);
    }
}
