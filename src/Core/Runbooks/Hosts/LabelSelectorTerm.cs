using Cavra.Actors.Hosts;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>
/// One label condition in a host selector, such as <c>role=web</c>, <c>site=fra|ams</c> or <c>role!=db</c>. The key <c>name</c> refers to
/// the host name.
/// </summary>
/// <param name="IsNegated">Whether the host must have none of the values. A host without the label matches a negated term.</param>
/// <param name="Values">The alternatives to match. A trailing <c>*</c> matches any suffix.</param>
public sealed record LabelSelectorTerm(string Key, bool IsNegated, ImmutableArray<string> Values)
{
    /// <summary>The reserved key that refers to the host name.</summary>
    public const string NameKey = "name";

    /// <summary>The key of the label that lists a host's groups.</summary>
    public const string GroupKey = "group";

    /// <summary>The key of the label that lists a host's aliases. Selectors match an alias the same way as the host name.</summary>
    public const string AliasKey = "alias";

    /// <summary>Parses one label condition, or returns null if the text is invalid.</summary>
    public static LabelSelectorTerm? Parse(string text)
    {
        var equalsIndex = text.IndexOf('=', StringComparison.Ordinal);
        if (equalsIndex <= 0) return null;
        var isNegated = text[equalsIndex - 1] == '!';
        var key = text[..(isNegated ? equalsIndex - 1 : equalsIndex)].Trim();
        var values = text[(equalsIndex + 1)..].TrimStart('=').Split('|', StringSplitOptions.TrimEntries);
        return key.Length > 0 && values.All(v => v.Length > 0) ? new LabelSelectorTerm(key, isNegated, [.. values]) : null;
    }

    /// <summary>Parses comma-separated label conditions, or returns null if any of them is invalid.</summary>
    public static ImmutableArray<LabelSelectorTerm>? ParseAll(string text)
    {
        var terms = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Parse).ToImmutableArray();
        return terms.Length > 0 && terms.All(t => t is not null) ? [.. terms.OfType<LabelSelectorTerm>()] : null;
    }

    public bool MatchesHost(InventoryHost host) => MatchesTarget(host.Name, host.Labels);

    /// <summary>Returns whether a target of any kind meets the condition.</summary>
    public bool MatchesTarget(string name, ImmutableSortedDictionary<string, string> labels)
    {
        var text = GetLabelText(name, labels);
        return (text is not null && Values.Any(v => ContainsValue(text, v))) != IsNegated;
    }

    /// <summary>Returns the host's values for this term's label key.</summary>
    public IEnumerable<string> GetLabelValues(InventoryHost host) =>
        GetLabelText(host.Name, host.Labels)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <inheritdoc/>
    public override string ToString() => $"{Key}{(IsNegated ? "!=" : "=")}{string.Join('|', Values)}";

    // A label can hold several space-separated values, for example when a host is in several groups.
    private static bool ContainsValue(string text, string value)
    {
        var isPrefix = value.EndsWith('*');
        var expected = isPrefix ? value[..^1] : value;
        return Matches(text) || (text.Contains(' ', StringComparison.Ordinal) && text.Split(' ').Any(Matches));

        bool Matches(string part) => isPrefix ? part.StartsWith(expected, StringComparison.Ordinal) : part == expected;
    }

    private string? GetLabelText(string name, ImmutableSortedDictionary<string, string> labels)
    {
        if (Key != NameKey) return labels.GetValueOrDefault(Key);
        return labels.TryGetValue(AliasKey, out var aliases) ? $"{name} {aliases}" : name;
    }
}
