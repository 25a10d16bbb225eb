using System.Collections.Frozen;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Where an issuer's tokens say who somebody is (docs/guides/identity-providers.md). A claim is named by its path: <c>tid</c>,
/// <c>realm_access.roles</c>, <c>https://example/roles</c>.
/// </summary>
internal sealed record ClaimMap
{
    /// <summary>The map of this API's own tokens.</summary>
    public static ClaimMap Default { get; } = new();

    /// <summary>The claim that names a person, here and in every record.</summary>
    public string Subject { get; init; } = "sub";

    /// <summary>The claim of the tenant.</summary>
    public string Tenant { get; init; } = "tenant";

    /// <summary>The tenant of tokens without that claim; null refuses them.</summary>
    public string? DefaultTenant { get; init; }

    /// <summary>The claims of roles and groups; all that are there count. Many issuers send a person's only one as text.</summary>
    public ImmutableArray<string> Roles { get; init; } = ["roles"];

    /// <summary>Roles by group; null where tokens name the roles themselves.</summary>
    public FrozenDictionary<string, ImmutableArray<string>>? Granted { get; init; }

    /// <summary>A claim by its path: a name with dots in it is looked for as a whole first.</summary>
    public static JsonElement? Find(JsonElement claims, string path)
    {
        if (claims.ValueKind != JsonValueKind.Object) return null;
        if (claims.TryGetProperty(path, out var whole)) return whole;
        for (var dot = path.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = path.IndexOf('.', dot + 1))
        {
            if (claims.TryGetProperty(path[..dot], out var outer)) return Find(outer, path[(dot + 1)..]);
        }

        return null;
    }

    /// <summary>
    /// The roles and groups that count, from what the token names. With a table a role comes from it alone: a group that happens to be called admin
    /// grants nothing.
    /// </summary>
    public IEnumerable<string> Effective(IReadOnlyCollection<string> named)
    {
        if (Granted is null) return named;
        var groups = named.Where(n => !Application.Accounts.Roles.All.Contains(n));
        return groups.Concat(named.SelectMany(n => Granted.GetValueOrDefault(n, []))).Distinct(StringComparer.Ordinal);
    }
}
