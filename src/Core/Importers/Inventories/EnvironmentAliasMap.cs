using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Maps environment names in a host file to Cavra environments, using built-in aliases and user-supplied ones such as <c>qa=staging</c>.
/// </summary>
public sealed class EnvironmentAliasMap
{
    private const int MaxAliases = 50;

    private static readonly ImmutableDictionary<string, TargetEnvironment> BuiltInAliases = new Dictionary<string, TargetEnvironment>
    {
        ["dev"] = TargetEnvironment.Dev,
        ["develop"] = TargetEnvironment.Dev,
        ["development"] = TargetEnvironment.Dev,
        ["staging"] = TargetEnvironment.Staging,
        ["stage"] = TargetEnvironment.Staging,
        ["stg"] = TargetEnvironment.Staging,
        ["prod"] = TargetEnvironment.Prod,
        ["prd"] = TargetEnvironment.Prod,
        ["production"] = TargetEnvironment.Prod,
    }.ToImmutableDictionary(StringComparer.OrdinalIgnoreCase);

    private readonly ImmutableDictionary<string, TargetEnvironment> _aliases;

    private EnvironmentAliasMap(ImmutableDictionary<string, TargetEnvironment> aliases) => _aliases = aliases;

    /// <summary>A map that contains only the built-in aliases.</summary>
    public static EnvironmentAliasMap Default { get; } = new(BuiltInAliases);

    /// <summary>Parses a list such as <c>test=staging, qa=staging</c>. Returns null if the list is invalid.</summary>
    public static EnvironmentAliasMap? Parse(string? text)
    {
        if (string.IsNullOrWhiteSpace(text)) return Default;
        var aliases = BuiltInAliases;
        var pairs = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (pairs.Length > MaxAliases) return null;
        foreach (var pair in pairs)
        {
            var equalsIndex = pair.LastIndexOf('=');
            if (equalsIndex <= 0 || !BuiltInAliases.TryGetValue(pair[(equalsIndex + 1)..].Trim(), out var environment))
                return null;
            aliases = aliases.SetItem(pair[..equalsIndex].Trim(), environment);
        }

        return new(aliases);
    }

    /// <summary>Returns the environment for an alias, or null if the alias is unknown.</summary>
    public TargetEnvironment? FindEnvironment(string name) => _aliases.TryGetValue(name, out var environment) ? environment : null;

    /// <summary>Returns a hint that explains how to map an unknown name to an environment.</summary>
    internal static string FormatMappingHint(string name) =>
        $"Map it to an environment, for example with --environment-map {HostSelector.SanitizeForMessage(name)}=staging (API: environment_map).";
}
