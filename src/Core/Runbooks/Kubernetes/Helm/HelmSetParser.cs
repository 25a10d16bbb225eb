using System.Text.Encodings.Web;

namespace Cavra.Actors.Runbooks.Kubernetes.Helm;

/// <summary>One <c>KEY=VALUE</c> of an option such as <c>--set</c>.</summary>
/// <param name="Key">Empty for a JSON object that is merged into the values.</param>
/// <param name="Remove">
/// Returns the assignment without the values that have the given paths, or null if nothing is left. It is null itself if Helm rejects the text.
/// </param>
internal sealed record HelmAssignment(string Key, string Source, List<HelmValue> Values, Func<IReadOnlySet<string>, string?>? Remove)
{
    /// <summary>The paths of the values that Helm reads as numbers.</summary>
    public HashSet<string> Numbers { get; init; } = [];
}

/// <summary>Parses the argument of <c>--set</c> and its variants.</summary>
internal static class HelmSetParser
{
    internal const int MaxKeyLength = 2048;

    /// <summary>The options in the order in which Helm applies them, wherever they are in the command.</summary>
    internal static readonly ImmutableArray<string> Options = ["--set-json", "--set", "--set-string", "--set-file", "--set-literal"];

    internal static List<HelmAssignment> Parse(string option, string text) => option switch
    {
        "--set-literal" => text.Split('=', 2) is [var key, var value] ? [CreateLiteral(key, value, text)] : [],
        "--set-json" => ParseJson(text),
        _ => ParsePairs(text, hasNumbers: option == "--set"),
    };

    /// <summary>Splits at each separator that has no backslash before it.</summary>
    internal static List<string> Split(string text, char separator)
    {
        var parts = new List<string>();
        for (var start = 0; start <= text.Length; start += parts[^1].Length + 1)
            parts.Add(text[start..Find(text, separator, start)]);
        return parts;
    }

    internal static string Unescape(string text)
    {
        var result = new StringBuilder();
        for (var index = 0; index < text.Length; index++)
            result.Append(text[index] == '\\' && index + 1 < text.Length ? text[++index] : text[index]);
        return result.ToString();
    }

    /// <summary>Returns the length of the text if the character is missing.</summary>
    private static int Find(string text, char character, int start)
    {
        var index = start;
        while (index < text.Length && text[index] != character)
            index += text[index] == '\\' ? 2 : 1;
        return Math.Min(index, text.Length);
    }

    private static HelmAssignment CreateLiteral(string key, string value, string source)
    {
        var path = key.Replace("\\", "\\\\", StringComparison.Ordinal).Replace(",", "\\,", StringComparison.Ordinal);
        return new(path, source, [new(path, value)], _ => null);
    }

    private static List<HelmAssignment> ParsePairs(string text, bool hasNumbers)
    {
        var assignments = new List<HelmAssignment>();
        for (var start = 0; start < text.Length; start += assignments[^1].Source.Length + 1)
        {
            var equals = Find(text, '=', start);
            if (equals == text.Length)
                break;
            var key = text[start..equals];
            var isList = text.AsSpan(equals + 1).StartsWith('{');
            var end = Find(text, ',', isList ? Find(text, '}', equals) : equals);

            // An unescaped comma in a password leaves a part that is no assignment.
            var isValid = end + 1 >= text.Length || Find(text, '=', end + 1) < Find(text, ',', end + 1);
            var value = text[(equals + 1)..(isValid ? end : text.Length)];
            var assignment = isList && value.EndsWith('}') ? ParseList(key, value) : new(key, $"{key}={value}", [new(key, Unescape(value))], _ => null);
            if (hasNumbers)
                assignment.Numbers.UnionWith(assignment.Values.Where(item => IsInteger(item.Text)).Select(item => item.Path));
            assignments.Add(isValid ? assignment : assignment with { Remove = null });
        }

        return assignments;
    }

    private static bool IsInteger(string text) =>
        text is not ['0', ..] && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _);

    private static HelmAssignment ParseList(string key, string list)
    {
        var items = Split(list[1..^1], ',');
        List<HelmValue> values = [.. items.Select((item, index) => new HelmValue(HelmValue.AppendIndex(key, index), Unescape(item)))];
        return new(key, $"{key}={list}", values, Remove);

        string Remove(IReadOnlySet<string> paths) =>
            $"{key}={{{string.Join(',', items.Select((item, index) => paths.Contains(values[index].Path) ? "" : item))}}}";
    }

    private static List<HelmAssignment> ParseJson(string text)
    {
        var assignments = new List<HelmAssignment>();
        for (var rest = text.Trim(); rest.Length > 0;)
        {
            var valueStart = rest[0] == '{' ? 0 : Math.Min(Find(rest, '=', 0) + 1, rest.Length);
            var key = rest[..Math.Max(0, valueStart - 1)];
            var json = rest[valueStart..].TrimStart();
            if (ReadJsonValue(json) is not { } element)
                return [.. assignments, new(key, rest, [new(key, json)], null)];
            assignments.Add(CreateFromJson(key, rest[..valueStart], element));
            rest = json[element.GetRawText().Length..].TrimStart().TrimStart(',');
        }

        return assignments;
    }

    private static JsonElement? ReadJsonValue(string text)
    {
        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { MaxDepth = KubeYamlReader.MaxDepth });
            var element = JsonElement.ParseValue(ref reader);
            // Strings are decoded lazily, so read them once to find invalid Unicode.
            Format(element, "", (_, scalar) => scalar.ToString());
            return element;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static HelmAssignment CreateFromJson(string key, string prefix, JsonElement element)
    {
        var assignment = new HelmAssignment(key, prefix + element.GetRawText(), [], Remove);
        Format(element, key, (path, scalar) =>
        {
            assignment.Values.Add(new(path, scalar.ToString()));
            if (scalar.ValueKind == JsonValueKind.Number)
                assignment.Numbers.Add(path);
            return "";
        });
        return assignment;

        string Remove(IReadOnlySet<string> paths) =>
            prefix + Format(element, key, (path, scalar) => paths.Contains(path) ? "\"\"" : scalar.GetRawText());
    }

    private static string Format(JsonElement element, string path, Func<string, JsonElement, string> formatScalar)
    {
        return element.ValueKind switch
        {
            _ when path.Length > MaxKeyLength => element.GetRawText(),
            JsonValueKind.Object => $"{{{string.Join(',', element.EnumerateObject().Select(FormatProperty))}}}",
            JsonValueKind.Array => $"[{string.Join(',', element.EnumerateArray().Select(FormatItem))}]",
            _ => formatScalar(path, element),
        };

        string FormatItem(JsonElement item, int index) => Format(item, HelmValue.AppendIndex(path, index), formatScalar);

        string FormatProperty(JsonProperty property)
        {
            var name = JsonEncodedText.Encode(property.Name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);
            return $"\"{name}\":{Format(property.Value, HelmValue.AppendKey(path, property.Name), formatScalar)}";
        }
    }
}
