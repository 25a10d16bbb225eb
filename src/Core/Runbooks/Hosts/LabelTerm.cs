using Cavra.Actors.Hosts;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>One condition on a label: <c>role=web</c>, <c>site=fra|ams</c>, <c>role!=db</c>. The key <c>name</c> means the host's name.</summary>
/// <param name="Key">The label's key.</param>
/// <param name="IsNegated">Whether none of the values may be there; a host without the label fits then.</param>
/// <param name="Values">One of them must be there; a trailing star stands for any ending.</param>
public sealed record LabelTerm(string Key, bool IsNegated, ImmutableArray<string> Values)
{
    /// <summary>The key that means a host's name.</summary>
    public const string NameKey = "name";

    /// <summary>The label with the groups that a host is in.</summary>
    public const string GroupKey = "group";

    /// <summary>The label with the other names of a host; selectors take them like its name.</summary>
    public const string AliasKey = "alias";

    /// <summary>Reads a condition; null when the text is none.</summary>
    public static LabelTerm? Parse(string text)
    {
        var sign = text.IndexOf('=', StringComparison.Ordinal);
        if (sign <= 0) return null;
        var isNegated = text[sign - 1] == '!';
        var key = text[..(isNegated ? sign - 1 : sign)].Trim();
        var values = text[(sign + 1)..].TrimStart('=').Split('|', StringSplitOptions.TrimEntries);
        return key.Length > 0 && values.All(v => v.Length > 0) ? new LabelTerm(key, isNegated, [.. values]) : null;
    }

    /// <summary>Reads conditions separated by commas; null when one of them is none.</summary>
    public static ImmutableArray<LabelTerm>? ParseAll(string text)
    {
        var terms = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(Parse).ToImmutableArray();
        return terms.Length > 0 && terms.All(t => t is not null) ? [.. terms.OfType<LabelTerm>()] : null;
    }

    /// <summary>Whether a host meets the condition.</summary>
    public bool Fits(InventoryHost host)
    {
        var text = TextOf(host);
        return (text is not null && Values.Any(v => Has(text, v))) != IsNegated;
    }

    /// <summary>The values that a host has under the key.</summary>
    public IEnumerable<string> ValuesOf(InventoryHost host) => TextOf(host)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <inheritdoc/>
    public override string ToString() => $"{Key}{(IsNegated ? "!=" : "=")}{string.Join('|', Values)}";

    // A label may hold several values with spaces between them, as a host is in several groups.
    private static bool Has(string text, string value)
    {
        var isPrefix = value.EndsWith('*');
        var wanted = isPrefix ? value[..^1] : value;
        return Matches(text) || (text.Contains(' ', StringComparison.Ordinal) && text.Split(' ').Any(Matches));

        bool Matches(string part) => isPrefix ? part.StartsWith(wanted, StringComparison.Ordinal) : part == wanted;
    }

    private string? TextOf(InventoryHost host) => Key != NameKey ? host.Labels.GetValueOrDefault(Key)
        : host.Labels.TryGetValue(AliasKey, out var others) ? $"{host.Name} {others}" : host.Name;
}
