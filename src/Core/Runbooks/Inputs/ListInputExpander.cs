namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Stores and expands inputs of type <c>list</c>. A list template that is a whole argument expands to one argument per item. In a session's
/// values, the list's JSON is stored under its name, and its items under reserved keys such as <c>name[0]</c>.
/// </summary>
internal static class ListInputExpander
{
    public const int MaxItems = 1000;

    /// <summary>The maximum combined length of all items. The operating system limits the size of a command line.</summary>
    public const int MaxTotalLength = 128 * 1024;

    /// <summary>The list sizes used to validate a command. The number of items shifts the positions of later arguments.</summary>
    private static readonly int[] SampleSizes = [1, 0, 2, 3];

    /// <summary>Adds a list's JSON, item count and items to a session's values.</summary>
    public static void AddListToValues(IDictionary<string, string> values, string name, string json)
    {
        var items = ParseItems(json)!;
        values[name] = json;
        values[GetCountKey(name)] = items.Count.ToString(CultureInfo.InvariantCulture);
        for (var i = 0; i < items.Count; i++)
            values[GetItemKey(name, i)] = items[i];
    }

    /// <summary>Returns the keys under which an input is stored: its name and, for a list, the keys of its count and items.</summary>
    public static IEnumerable<string> GetValueKeys(string name, IReadOnlyDictionary<string, string> values)
    {
        if (!values.ContainsKey(name))
            return [];
        return GetItemCount(name, values) is { } count
            ? [name, GetCountKey(name), .. Enumerable.Range(0, count).Select(i => GetItemKey(name, i))]
            : [name];
    }

    public static bool IsList(string name, IReadOnlyDictionary<string, string> values) => values.ContainsKey(GetCountKey(name));

    /// <summary>
    /// Parses a JSON array of strings, numbers and Booleans. A single such value is treated as a one-item list. Returns null for any other
    /// JSON.
    /// </summary>
    public static IReadOnlyList<string>? ParseItems(string json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Array)
            return GetScalarText(root) is { } item ? [item] : null;
        var items = root.EnumerateArray().Select(GetScalarText).ToList();
        return items.Contains(null) ? null : [.. items.OfType<string>()];
    }

    public static string SerializeItems(IEnumerable<string> items) => JsonSerializer.Serialize(items);

    /// <summary>
    /// Repeats each argument that consists only of a list template, once per item. Also returns the value for every template, in order.
    /// </summary>
    public static (ImmutableArray<string> Texts, List<string> Values) ExpandArguments(
        ImmutableArray<string> texts, IReadOnlyDictionary<string, string> values)
    {
        var expanded = ImmutableArray.CreateBuilder<string>(texts.Length);
        var orderedValues = new List<string>();
        foreach (var text in texts)
        {
            var names = InputTemplateParser.HasTemplate(text)
                ? InputTemplateParser.Parse(text).OfType<TemplatePart.InputReference>().Select(p => p.Name).ToList()
                : [];
            if (IsSingleTemplate(text) && GetItemCount(names[0], values) is { } count)
            {
                expanded.AddRange(Enumerable.Repeat(text, count));
                orderedValues.AddRange(Enumerable.Range(0, count).Select(i => values[GetItemKey(names[0], i)]));
                continue;
            }

            expanded.Add(text);
            orderedValues.AddRange(names.Select(n => values[n]));
        }

        return (expanded.DrainToImmutable(), orderedValues);
    }

    /// <summary>
    /// Repeats each list template in a script once per item, separated by spaces. Also returns the value for every template, in order.
    /// </summary>
    public static (string Script, List<(string Value, bool IsItem)> Values) ExpandScript(string script, IReadOnlyDictionary<string, string> values)
    {
        var expanded = new StringBuilder();
        var orderedValues = new List<(string Value, bool IsItem)>();
        foreach (var part in InputTemplateParser.Parse(script))
        {
            if (part is not TemplatePart.InputReference input)
            {
                expanded.Append(part is TemplatePart.LiteralText literal ? literal.Text : ((TemplatePart.UnknownTemplate)part).Text);
                continue;
            }

            var items = GetItemCount(input.Name, values) is { } count
                ? Enumerable.Range(0, count).Select(i => (values[GetItemKey(input.Name, i)], true)).ToList()
                : [(values[input.Name], false)];
            expanded.AppendJoin(' ', Enumerable.Repeat(script.Substring(input.Index, input.Length), items.Count));
            orderedValues.AddRange(items);
        }

        return (expanded.ToString(), orderedValues);
    }

    /// <summary>Returns an error message if a list template is not a whole argument or shell word, or null.</summary>
    public static string? ValidateListPlacement(ImmutableArray<string> texts, bool isScript, Func<string, bool> isList)
    {
        foreach (var text in texts.Where(InputTemplateParser.HasTemplate))
        {
            var lists = InputTemplateParser.Parse(text).OfType<TemplatePart.InputReference>().Where(p => isList(p.Name)).ToList();
            var misplaced = lists.Find(p => isScript ? !IsWholeShellWord(text, p) : !IsSingleTemplate(text));
            if (misplaced is not null)
                return isScript
                    ? $"{InputTemplateParser.FormatTemplate(misplaced.Name)} is a list; in a script, leave it unquoted and surround it with spaces so that each item "
                        + "becomes one argument"
                    : $"{InputTemplateParser.FormatTemplate(misplaced.Name)} is a list; make it a separate list element so that each item becomes one argument";
        }

        return null;
    }

    /// <summary>
    /// Generates sample values for validating a command, because a list's size determines the positions of later arguments. Tries each size
    /// with all lists at once, and with each list separately while the other lists have one item.
    /// </summary>
    public static IEnumerable<IReadOnlyDictionary<string, string>> GenerateSampleValueSets(ImmutableArray<string> texts, Func<string, bool> isList)
    {
        var names = texts.SelectMany(InputTemplateParser.Parse).OfType<TemplatePart.InputReference>().Select(p => p.Name)
            .Distinct(StringComparer.Ordinal).ToList();
        var lists = names.Where(isList).ToList();
        if (lists.Count == 0)
            return [];
        var singleListSamples = lists.SelectMany(
            list => SampleSizes.Skip(1).Select(size => CreateSampleValues(names, lists, n => n == list ? size : 1)));
        return SampleSizes.Select(size => CreateSampleValues(names, lists, _ => size)).Concat(lists.Count > 1 ? singleListSamples : []);
    }

    private static Dictionary<string, string> CreateSampleValues(List<string> names, List<string> lists, Func<string, int> getSize)
    {
        var values = names.ToDictionary(n => n, _ => "", StringComparer.Ordinal);
        foreach (var list in lists)
            AddListToValues(values, list, JsonSerializer.Serialize(Enumerable.Repeat("", getSize(list))));
        return values;
    }

    public static bool IsSingleTemplate(string text) => InputTemplateParser.Parse(text) is [TemplatePart.InputReference];

    private static bool IsWholeShellWord(string script, TemplatePart.InputReference part)
    {
        var end = part.Index + part.Length;
        return (part.Index == 0 || char.IsWhiteSpace(script[part.Index - 1]) || script[part.Index - 1] == '(')
            && (end == script.Length || char.IsWhiteSpace(script[end]) || script[end] is ';' or ')' or '|' or '&');
    }

    private static int? GetItemCount(string name, IReadOnlyDictionary<string, string> values) =>
        values.TryGetValue(GetCountKey(name), out var count) ? int.Parse(count, CultureInfo.InvariantCulture) : null;

    private static string GetCountKey(string name) => name + "[]";

    private static string GetItemKey(string name, int index) => string.Create(CultureInfo.InvariantCulture, $"{name}[{index}]");

    private static string? GetScalarText(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Number => value.GetRawText(),
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => null,
    };
}
