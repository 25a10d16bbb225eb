using System.Text.Json.Nodes;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>
/// A string with placeholders for alert values: a JSON pointer such as <c>{{/labels/alertname}}</c>, or a named group of one of the rule's
/// patterns such as <c>{{host}}</c>. Substituted values are never expanded again.
/// </summary>
internal sealed class HookTemplate
{
    internal const int MaxLength = 1000;
    private readonly ImmutableArray<(string Text, bool IsPlace)> _parts;

    private HookTemplate(ImmutableArray<(string Text, bool IsPlace)> parts) => _parts = parts;

    /// <summary>The JSON pointer if it is the template's only content; otherwise null. Such a template preserves the value's type.</summary>
    internal string? Alone => _parts is [(var place, true)] && place[0] == '/' ? place : null;

    /// <summary>Parses a template. If it is invalid, returns null and sets <paramref name="problem"/>.</summary>
    /// <param name="groups">The capture group names that the rule's patterns define.</param>
    internal static HookTemplate? Parse(string text, IReadOnlySet<string> groups, out string? problem)
    {
        problem = text.Length > MaxLength ? $"must have at most {MaxLength} characters" : null;
        if (problem is not null) return null;
        var parts = ImmutableArray.CreateBuilder<(string, bool)>();
        var from = 0;
        while (text.IndexOf("{{", from, StringComparison.Ordinal) is var open and >= 0)
        {
            var close = text.IndexOf("}}", open, StringComparison.Ordinal);
            if (close < 0) problem = "has an opening {{ without a closing }}";
            else problem = PlaceProblem(text[(open + 2)..close].Trim(), groups);
            if (problem is not null) return null;
            if (open > from) parts.Add((text[from..open], false));
            parts.Add((text[(open + 2)..close].Trim(), true));
            from = close + 2;
        }

        if (from < text.Length || parts.Count == 0) parts.Add((text[from..], false));
        return new(parts.ToImmutable());
    }

    /// <summary>Renders the template for an alert. Returns null if a referenced value is missing or is not a scalar.</summary>
    internal string? Render(JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? problem)
    {
        problem = null;
        var text = new StringBuilder();
        foreach (var (part, isPlace) in _parts)
        {
            var value = !isPlace ? part : part[0] == '/' ? JsonPointer.TextOf(JsonPointer.Find(alert, part)) : groups.GetValueOrDefault(part);
            if (value is null)
            {
                problem = $"the alert has no text value at {part}";
                return null;
            }

            text.Append(value);
        }

        return text.ToString();
    }

    private static string? PlaceProblem(string place, IReadOnlySet<string> groups)
    {
        if (place.StartsWith('/')) return JsonPointer.Problem(place) is { } problem ? $"{{{{{place}}}}} {problem}" : null;
        return groups.Contains(place)
            ? null
            : $"{{{{{place}}}}} is neither a JSON pointer such as /labels/alertname nor a named group of this rule's patterns";
    }
}
