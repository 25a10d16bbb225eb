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
    internal string? SolePointer => _parts is [(var placeholder, true)] && placeholder[0] == '/' ? placeholder : null;

    /// <summary>Parses a template. If it is invalid, returns null and sets <paramref name="error"/>.</summary>
    /// <param name="groupNames">The capture group names that the rule's patterns define.</param>
    internal static HookTemplate? Parse(string text, IReadOnlySet<string> groupNames, out string? error)
    {
        error = text.Length > MaxLength ? $"must have at most {MaxLength} characters" : null;
        if (error is not null) return null;
        var parts = ImmutableArray.CreateBuilder<(string, bool)>();
        var position = 0;
        while (text.IndexOf("{{", position, StringComparison.Ordinal) is var open and >= 0)
        {
            var close = text.IndexOf("}}", open, StringComparison.Ordinal);
            if (close < 0) error = "has an opening {{ without a closing }}";
            else error = GetPlaceholderError(text[(open + 2)..close].Trim(), groupNames);
            if (error is not null) return null;
            if (open > position) parts.Add((text[position..open], false));
            parts.Add((text[(open + 2)..close].Trim(), true));
            position = close + 2;
        }

        if (position < text.Length || parts.Count == 0) parts.Add((text[position..], false));
        return new(parts.ToImmutable());
    }

    /// <summary>Renders the template for an alert. Returns null if a referenced value is missing or is not a scalar.</summary>
    internal string? Render(JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? error)
    {
        error = null;
        var text = new StringBuilder();
        foreach (var (part, isPlaceholder) in _parts)
        {
            var value = !isPlaceholder
                ? part
                : part[0] == '/' ? JsonPointer.GetScalarText(JsonPointer.FindValue(alert, part)) : groups.GetValueOrDefault(part);
            if (value is null)
            {
                error = $"the alert has no text value at {part}";
                return null;
            }

            text.Append(value);
        }

        return text.ToString();
    }

    private static string? GetPlaceholderError(string placeholder, IReadOnlySet<string> groupNames)
    {
        if (placeholder.StartsWith('/')) return JsonPointer.GetSyntaxError(placeholder) is { } error ? $"{{{{{placeholder}}}}} {error}" : null;
        return groupNames.Contains(placeholder)
            ? null
            : $"{{{{{placeholder}}}}} is neither a JSON pointer such as /labels/alertname nor a named capture group in this rule's patterns";
    }
}
