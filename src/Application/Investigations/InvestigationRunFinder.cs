using System.Collections.Concurrent;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Finds all runs of a ticket, or those in an investigation's environment, and their undos under any ticket.</summary>
public sealed class InvestigationRunFinder(ISessionReader sessions, RunAuthorizer access, UndoHistoryReader undos)
{
    /// <summary>If a ticket has more runs, only the newest are returned.</summary>
    public const int MaxRuns = EvidenceReportBuilder.MaxSessions;

    // An undo can itself be undone.
    private const int MaxUndoDepth = 5;
    private const int MaxCachedRuns = 10_000;

    private static readonly TimeSpan MaxUndoDelay = TimeSpan.FromDays(90);

    // The servers that created a run and its undo can have different clocks.
    private static readonly TimeSpan ClockMargin = TimeSpan.FromHours(1);

    // Consoles poll the list, and each check replays a run.
    private readonly ConcurrentDictionary<SessionId, bool> _probes = new();

    /// <summary>Returns the filter for all of the runs, whoever may see them. It starts at the investigation or its oldest run.</summary>
    public async Task<SessionFilter> CreateFilterAsync(TenantId tenant, TicketRecord ticket, CancellationToken cancellationToken)
    {
        var own = await sessions.ListRowsAsync(tenant, SelectOwnRuns(ticket), cancellationToken);
        var times = own.Items.Select(run => run.CreatedAt).Append(ticket.KnownAt).ToList();
        var since = times.Min();
        var ids = own.Items.Select(run => run.SessionId).ToHashSet();
        for (var depth = 0; depth < MaxUndoDepth; depth++)
        {
            var found = await sessions.FindUndosAsync(tenant, ids, since - ClockMargin, times.Max() + MaxUndoDelay, cancellationToken);
            if (ids.IsSupersetOf(found))
                break;
            ids.UnionWith(found);
        }

        return new() { Ids = [.. ids], Since = since, IncludeSteps = false };
    }

    /// <summary>Returns the record of a ticket in all environments, or null if the actor can see none of its runs.</summary>
    public async Task<TicketRecord?> FindTicketAsync(Actor actor, string ticket, CancellationToken cancellationToken)
    {
        var filter = await access.RestrictAsync(actor, new() { TicketId = ticket, Limit = 1, IncludeSteps = false }, cancellationToken);
        var page = await sessions.ListRowsAsync(actor.Tenant, filter, cancellationToken);
        return page.Items is [var newest] ? new(ticket, newest.CreatedAt, null) : null;
    }

    /// <summary>Lists the runs that the actor may see, newest first and without probes. A page can therefore be short.</summary>
    public async Task<Page<SessionView>> ListAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken)
    {
        var visible = await access.RestrictAsync(actor, filter, cancellationToken);
        var page = await sessions.ListSessionsAsync(actor.Tenant, visible, cancellationToken);
        var runs = ImmutableArray.CreateBuilder<SessionView>();
        foreach (var run in page.Items)
        {
            if (!await IsProbeAsync(run, cancellationToken))
                runs.Add(run);
        }

        return page with { Items = await undos.MarkUndoneAsync(runs.ToImmutable(), cancellationToken) };
    }

    private static SessionFilter SelectOwnRuns(TicketRecord ticket)
    {
        var filter = new SessionFilter { Limit = MaxRuns + 1, IncludeSteps = false };
        if (ticket.Investigation is not { } investigation)
            return filter with { TicketId = ticket.TicketId };

        // All implicit investigations of a user share one ticket.
        if (GeneratedTicket.IsGenerated(investigation.TicketId))
            return filter with { ParentId = investigation.InvestigationId };
        return filter with { TicketId = investigation.TicketId, Environment = InvestigationService.GetEnvironment(investigation) };
    }

    private async Task<bool> IsProbeAsync(SessionView listed, CancellationToken cancellationToken)
    {
        if (!RunDescriber.MayBeProbe(listed))
            return false;
        if (_probes.TryGetValue(listed.SessionId, out var known))
            return known;

        var run = await sessions.GetViewAtEventAsync(listed.TenantId, listed.SessionId, listed.LastEventSeq, cancellationToken);
        var isProbe = run is not null && RunDescriber.IsProbe(run);
        if (_probes.Count >= MaxCachedRuns)
            _probes.Clear();
        if (listed.CompletedAt is not null)
            _probes[listed.SessionId] = isProbe;
        return isProbe;
    }
}
