using Cavra.Actors.Investigations;

namespace Cavra.Actors.Application.Investigations;

/// <summary>The subject of a list of runs, a timeline or an evidence archive.</summary>
/// <param name="KnownAt">Any time at which the ticket was in use.</param>
/// <param name="Investigation">Limits the runs to its environment, and adds its comments. Null for all of the ticket's runs.</param>
public sealed record TicketRecord(string TicketId, DateTimeOffset KnownAt, Investigation? Investigation)
{
    public static TicketRecord ForInvestigation(Investigation investigation) => new(investigation.TicketId, investigation.OpenedAt, investigation);
}
