using System.Buffers.Text;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Hosts;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

/// <summary>The query string filters for listing inventory hosts.</summary>
internal sealed record HostFilter(TargetEnvironment? Environment, ImmutableArray<LabelTerm> Labels, string? Source, string? Text, bool OnlyMissing)
{
    public static HostFilter Read(Query query)
    {
        var label = query.Text("label");
        var labels = label is null ? [] : LabelTerm.ParseAll(label);
        if (labels is null) query.Fail<string>("label", "must be a list of label conditions such as role=web, site=fra|ams");
        return new(query.OneOf<TargetEnvironment>("environment"), labels ?? [], query.Text("source"), query.Text("text"), query.Flag("missing"));
    }

    public bool Fits(InventoryHost host) =>
        (Environment is null || host.Environment == Environment) && (Source is null || host.Source == Source)
        && (!OnlyMissing || host.MissingSince is not null) && Labels.All(l => l.Fits(host)) && (Text is null || Has(host));

    private bool Has(InventoryHost host) =>
        Has(host.Name) || Has(host.Address) || Has(host.Labels.GetValueOrDefault(LabelTerm.AliasKey, ""));

    private bool Has(string text) => text.Contains(Text!, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Paginates hosts in natural name order. The cursor is the last host name of the previous page, encoded as Base64url.</summary>
internal static class HostPage
{
    public static Page<InventoryHost> Cut(IEnumerable<InventoryHost> hosts, int limit, string? cursor)
    {
        var after = cursor is null ? null : Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor));
        var behind = hosts.Where(h => after is null || NaturalOrder.Instance.Compare(h.Name, after) > 0);
        ImmutableArray<InventoryHost> rest = [.. behind.OrderBy(h => h.Name, NaturalOrder.Instance).Take(limit + 1)];
        return rest.Length <= limit ? new(rest, null) : new(rest[..limit], Base64Url.EncodeToString(Encoding.UTF8.GetBytes(rest[limit - 1].Name)));
    }
}
