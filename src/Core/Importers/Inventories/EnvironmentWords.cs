using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Maps environment names in a host file to Cavra environments, using built-in aliases and user-supplied ones such as <c>qa=staging</c>.
/// </summary>
public sealed class EnvironmentWords
{
    private const int Most = 50;

    private static readonly ImmutableDictionary<string, TargetEnvironment> Usual = new Dictionary<string, TargetEnvironment>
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

    private readonly ImmutableDictionary<string, TargetEnvironment> _words;

    private EnvironmentWords(ImmutableDictionary<string, TargetEnvironment> words) => _words = words;

    /// <summary>A map that contains only the built-in aliases.</summary>
    public static EnvironmentWords Common { get; } = new(Usual);

    /// <summary>Parses a list such as <c>test=staging, qa=staging</c>. Returns null if the list is invalid.</summary>
    public static EnvironmentWords? Parse(string? text)
    {
        if (string.IsNullOrWhiteSpace(text)) return Common;
        var words = Usual;
        var pairs = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (pairs.Length > Most) return null;
        foreach (var pair in pairs)
        {
            var sign = pair.LastIndexOf('=');
            if (sign <= 0 || !Usual.TryGetValue(pair[(sign + 1)..].Trim(), out var environment)) return null;
            words = words.SetItem(pair[..sign].Trim(), environment);
        }

        return new(words);
    }

    /// <summary>Returns the environment for an alias, or null if the alias is unknown.</summary>
    public TargetEnvironment? Find(string word) => _words.TryGetValue(word, out var environment) ? environment : null;

    /// <summary>Returns a hint that explains how to map an unknown name to an environment.</summary>
    internal static string Advice(string word) =>
        $"Map it to an environment, for example with --environment-map {HostSelector.Shown(word)}=staging (API: environment_map).";
}
