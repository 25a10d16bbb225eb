using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Completion;

/// <summary>Builds the requester, host and blast radius facts that are recorded with a session.</summary>
public static class SessionFactsBuilder
{
    /// <summary>Builds the facts for a session that is about to start.</summary>
    public static RunFacts Build(PlanRequest request, SessionOrigin? origin, PlanReply planned) => new()
    {
        Requester = origin?.Source ?? request.Actor.Source,
        Groups = request.Actor.Roles.Sum(r => r.Length) <= RunFacts.MaxListLength ? request.Actor.Roles : default,
        HostCount = AffectedHostResolver.ListForSession(planned.Plan!).Count(),
        BlastRadius = planned.Plan!.Steps.Where(s => s.Omitted is null).Select(s => s.BlastRadius).DefaultIfEmpty().Max(),
        Hosts = planned.Hosts,
    };

    /// <summary>
    /// Groups a plan's hosts by their current inventory labels. Returns a default array if the result exceeds the size limit.
    /// </summary>
    internal static ImmutableArray<LabelledHosts> GroupHostsByLabels(SessionPlan plan, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        // Tabs and newlines are safe separators because labels cannot contain control characters.
        var groups = AffectedHostResolver.ListForSession(plan).Select(n => inventory[n])
            .GroupBy(h => string.Join('\n', h.Labels.Select(l => $"{l.Key}\t{l.Value}")))
            .Select(g => (Hosts: new LabelledHosts([.. g.Select(h => h.Name)], g.First().Labels), Length: g.Key.Length + g.Sum(h => h.Name.Length)))
            .ToList();
        return groups.Sum(a => a.Length) <= RunFacts.MaxListLength ? [.. groups.Select(a => a.Hosts)] : default;
    }
}
