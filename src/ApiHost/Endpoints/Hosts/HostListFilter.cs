using System.Buffers.Text;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Hosts;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The query string filters for listing inventory hosts.</summary>
internal sealed record HostListFilter(
    TargetEnvironment? Environment, ImmutableArray<LabelSelectorTerm> Labels, string? Source, string? SearchText, bool OnlyMissing)
{
    public static HostListFilter FromQuery(QueryParameterReader query)
    {
        var labelText = query.ReadText("label");
        var labels = labelText is null ? [] : LabelSelectorTerm.ParseAll(labelText);
        if (labels is null) query.Fail<string>("label", "must be a list of label conditions such as role=web, site=fra|ams");
        return new(query.GetEnum<TargetEnvironment>("environment"), labels ?? [], query.ReadText("source"), query.ReadText("text"),
            query.GetBoolean("missing"));
    }

    public bool Matches(InventoryHost host) =>
        (Environment is null || host.Environment == Environment) && (Source is null || host.Source == Source)
        && (!OnlyMissing || host.MissingSince is not null) && Labels.All(l => l.MatchesHost(host)) && (SearchText is null || MatchesSearchText(host));

    private bool MatchesSearchText(InventoryHost host) =>
        ContainsSearchText(host.Name) || ContainsSearchText(host.Address)
            || ContainsSearchText(host.Labels.GetValueOrDefault(LabelSelectorTerm.AliasKey, ""));

    private bool ContainsSearchText(string text) => text.Contains(SearchText!, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Paginates hosts in natural name order. The cursor is the last host name of the previous page, encoded as Base64url.</summary>
internal static class HostPaginator
{
    public static Page<InventoryHost> GetPage(IEnumerable<InventoryHost> hosts, int limit, string? cursor)
    {
        var lastName = cursor is null ? null : Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor));
        var remaining = hosts.Where(h => lastName is null || NaturalStringComparer.Instance.Compare(h.Name, lastName) > 0);
        ImmutableArray<InventoryHost> candidates = [.. remaining.OrderBy(h => h.Name, NaturalStringComparer.Instance).Take(limit + 1)];
        return candidates.Length <= limit
            ? new(candidates, null)
            : new(candidates[..limit], Base64Url.EncodeToString(Encoding.UTF8.GetBytes(candidates[limit - 1].Name)));
    }
}
