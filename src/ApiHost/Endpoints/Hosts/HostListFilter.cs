using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The query string filters for listing inventory hosts.</summary>
internal sealed record HostListFilter(ImmutableArray<LabelSelectorTerm> Labels, string? Source, string? SearchText, bool OnlyMissing)
{
    public static HostListFilter FromQuery(QueryParameterReader query)
    {
        var labelText = query.ReadText("label");
        var labels = labelText is null ? [] : LabelSelectorTerm.ParseAll(labelText);
        if (labels is null) query.Fail<string>("label", "must be a list of label conditions such as role=web, site=fra|ams");
        return new(labels ?? [], query.ReadText("source"), query.ReadText("text"), query.GetBoolean("missing"));
    }

    public bool Matches(InventoryHost host) =>
        (Source is null || host.Source == Source)
        && (!OnlyMissing || host.MissingSince is not null) && Labels.All(l => l.MatchesHost(host)) && (SearchText is null || MatchesSearchText(host));

    private bool MatchesSearchText(InventoryHost host) =>
        ContainsSearchText(host.Name) || ContainsSearchText(host.Address)
            || ContainsSearchText(host.Labels.GetValueOrDefault(LabelSelectorTerm.AliasKey, ""));

    private bool ContainsSearchText(string text) => text.Contains(SearchText!, StringComparison.OrdinalIgnoreCase);
}
