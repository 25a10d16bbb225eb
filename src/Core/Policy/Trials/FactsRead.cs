using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Policy.Trials;

/// <summary>
/// Builds cache keys from the facts that a policy's requirements read. Runs that share a plan and these facts get the same verdict.
/// </summary>
internal sealed class FactsRead
{
    private readonly bool _any;
    private readonly bool _names;
    private readonly bool _tickets;
    private readonly ImmutableArray<(TimeZoneInfo Zone, ImmutableArray<string> Members)> _clocks;

    public FactsRead(PolicyData data)
    {
        _any = data.HasRequirements;
        var read = data.Requirements.SelectMany(r => r.When.Facts).Distinct().ToList();
        _names = read.Exists(f => f is { Name: "requester", Member: "name" or "owner" or null });
        _tickets = read.Exists(f => f.Name == "ticket");
        _clocks =
        [
            .. data.Requirements.Where(r => r.When.ReadsTime).GroupBy(r => r.Zone.Id, StringComparer.Ordinal).Select(zone => (
                zone.First().Zone,
                zone.SelectMany(r => r.When.Facts).Where(f => f.Name == "now")
                    .SelectMany(f => f.Member is { } member ? [member] : ChangeFacts.Names["now"])
                    .Distinct(StringComparer.Ordinal).ToImmutableArray())),
        ];
    }

    /// <summary>Returns a key that is equal for runs that must get the same verdict.</summary>
    public string KeyOf(PastRun run)
    {
        if (!_any) return run.PlanDigest;
        var key = new StringBuilder(run.PlanDigest).Append('\n').Append(run.Facts);
        if (_names) key.Append('\n').Append(run.RequestedBy).Append('\n').Append(run.Owner);
        if (_tickets) key.Append('\n').Append(run.TicketId);
        foreach (var (zone, members) in _clocks)
        {
            var time = ChangeFacts.Time(run.At, zone);
            foreach (var member in members) key.Append('\n').Append(CultureInfo.InvariantCulture, $"{time[member]}");
        }

        return key.ToString();
    }
}
