using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Policy.Trials;

/// <summary>
/// Builds cache keys from the facts that a policy's requirements read. Runs that share a plan and these facts get the same verdict.
/// </summary>
internal sealed class TrialCacheKeyBuilder
{
    private readonly bool _hasRequirements;
    private readonly bool _readsRequester;
    private readonly bool _readsTicket;
    private readonly ImmutableArray<(TimeZoneInfo Zone, ImmutableArray<string> Members)> _timeFactsByZone;

    public TrialCacheKeyBuilder(PolicyData data)
    {
        _hasRequirements = data.HasRequirements;
        var facts = data.Requirements.SelectMany(r => r.When.Facts).Distinct().ToList();
        _readsRequester = facts.Exists(f => f is { Name: "requester", Member: "name" or "owner" or null });
        _readsTicket = facts.Exists(f => f.Name == "ticket");
        _timeFactsByZone =
        [
            .. data.Requirements.Where(r => r.When.DependsOnTime).GroupBy(r => r.Zone.Id, StringComparer.Ordinal).Select(zone => (
                zone.First().Zone,
                zone.SelectMany(r => r.When.Facts).Where(f => f.Name == "now")
                    .SelectMany(f => f.Member is { } member ? [member] : ChangeFactsBuilder.MembersByFact["now"])
                    .Distinct(StringComparer.Ordinal).ToImmutableArray())),
        ];
    }

    /// <summary>Returns a key that is equal for runs that must get the same verdict.</summary>
    public string BuildKey(PastSession run)
    {
        if (!_hasRequirements) return run.PlanDigest;
        var key = new StringBuilder(run.PlanDigest).Append('\n').Append(run.Facts);
        if (_readsRequester) key.Append('\n').Append(run.RequestedBy).Append('\n').Append(run.Owner);
        if (_readsTicket) key.Append('\n').Append(run.TicketId);
        foreach (var (zone, members) in _timeFactsByZone)
        {
            var time = ChangeFactsBuilder.BuildTimeFacts(run.RequestedAt, zone);
            foreach (var member in members) key.Append('\n').Append(CultureInfo.InvariantCulture, $"{time[member]}");
        }

        return key.ToString();
    }
}
