namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Stores and expands inputs of type <c>list</c>. A list template that is a whole argument expands to one argument per item. In a session's
/// values, the list's JSON is stored under its name, and its items under reserved keys such as <c>name[0]</c>.
/// </summary>
internal static class ListInputs
{
    public const int MostItems = 1000;

    /// <summary>The maximum combined length of all items. The operating system limits the size of a command line.</summary>
    public const int MostCharacters = 128 * 1024;

    /// <summary>The list sizes used to validate a command. The number of items shifts the positions of later arguments.</summary>
    private static readonly int[] Sizes = [1, 0, 2, 3];

    /// <summary>Adds a list's JSON, item count and items to a session's values.</summary>
    public static void Add(IDictionary<string, string> values, string name, string json)
    {
        var items = Read(json)!;
        values[name] = json;
        values[CountOf(name)] = items.Count.ToString(CultureInfo.InvariantCulture);
        for (var i = 0; i < items.Count; i++)
            values[ItemOf(name, i)] = items[i];
    }

    /// <summary>Returns the keys under which an input is stored: its name and, for a list, the keys of its count and items.</summary>
    public static IEnumerable<string> NamesOf(string name, IReadOnlyDictionary<string, string> values)
    {
        if (!values.ContainsKey(name))
            return [];
        return Count(name, values) is { } count ? [name, CountOf(name), .. Enumerable.Range(0, count).Select(i => ItemOf(name, i))] : [name];
    }

    public static bool IsList(string name, IReadOnlyDictionary<string, string> values) => values.ContainsKey(CountOf(name));

    /// <summary>
    /// Parses a JSON array of strings, numbers and Booleans. A single such value is treated as a one-item list. Returns null for any other
    /// JSON.
    /// </summary>
    public static IReadOnlyList<string>? Read(string json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Array)
            return Text(root) is { } one ? [one] : null;
        var items = root.EnumerateArray().Select(Text).ToList();
        return items.Contains(null) ? null : [.. items.OfType<string>()];
    }

    public static string Write(IEnumerable<string> items) => JsonSerializer.Serialize(items);

    /// <summary>
    /// Repeats each argument that consists only of a list template, once per item. Also returns the value for every template, in order.
    /// </summary>
    public static (ImmutableArray<string> Texts, List<string> Values) Expand(ImmutableArray<string> texts, IReadOnlyDictionary<string, string> values)
    {
        var expanded = ImmutableArray.CreateBuilder<string>(texts.Length);
        var given = new List<string>();
        foreach (var text in texts)
        {
            var names = InputTemplate.HasTemplate(text) ? InputTemplate.Parse(text).OfType<TemplatePart.Input>().Select(p => p.Name).ToList() : [];
            if (IsAlone(text) && Count(names[0], values) is { } count)
            {
                expanded.AddRange(Enumerable.Repeat(text, count));
                given.AddRange(Enumerable.Range(0, count).Select(i => values[ItemOf(names[0], i)]));
                continue;
            }

            expanded.Add(text);
            given.AddRange(names.Select(n => values[n]));
        }

        return (expanded.DrainToImmutable(), given);
    }

    /// <summary>
    /// Repeats each list template in a script once per item, separated by spaces. Also returns the value for every template, in order.
    /// </summary>
    public static (string Script, List<(string Value, bool IsItem)> Values) Expand(string script, IReadOnlyDictionary<string, string> values)
    {
        var expanded = new StringBuilder();
        var given = new List<(string Value, bool IsItem)>();
        foreach (var part in InputTemplate.Parse(script))
        {
            if (part is not TemplatePart.Input input)
            {
                expanded.Append(part is TemplatePart.Literal literal ? literal.Text : ((TemplatePart.Unknown)part).Text);
                continue;
            }

            var items = Count(input.Name, values) is { } count
                ? Enumerable.Range(0, count).Select(i => (values[ItemOf(input.Name, i)], true)).ToList()
                : [(values[input.Name], false)];
            expanded.AppendJoin(' ', Enumerable.Repeat(script.Substring(input.Index, input.Length), items.Count));
            given.AddRange(items);
        }

        return (expanded.ToString(), given);
    }

    /// <summary>Returns an error message if a list template is not a whole argument or shell word, or null.</summary>
    public static string? PlaceProblem(ImmutableArray<string> texts, bool isScript, Func<string, bool> isList)
    {
        foreach (var text in texts.Where(InputTemplate.HasTemplate))
        {
            var lists = InputTemplate.Parse(text).OfType<TemplatePart.Input>().Where(p => isList(p.Name)).ToList();
            var bad = lists.Find(p => isScript ? !IsWord(text, p) : !IsAlone(text));
            if (bad is not null)
                return isScript
                    ? $"{InputTemplate.Written(bad.Name)} is a list; in a script, leave it unquoted and surround it with spaces so that each item "
                        + "becomes one argument"
                    : $"{InputTemplate.Written(bad.Name)} is a list; use it as a whole element of the command so that each item becomes one argument";
        }

        return null;
    }

    /// <summary>
    /// Generates sample values for validating a command, because a list's size determines the positions of later arguments. Tries each size
    /// with all lists at once, and with each list separately while the other lists have one item.
    /// </summary>
    public static IEnumerable<IReadOnlyDictionary<string, string>> Shapes(ImmutableArray<string> texts, Func<string, bool> isList)
    {
        var names = texts.SelectMany(InputTemplate.Parse).OfType<TemplatePart.Input>().Select(p => p.Name).Distinct(StringComparer.Ordinal).ToList();
        var lists = names.Where(isList).ToList();
        if (lists.Count == 0)
            return [];
        var alone = lists.SelectMany(list => Sizes.Skip(1).Select(size => Shape(names, lists, n => n == list ? size : 1)));
        return Sizes.Select(size => Shape(names, lists, _ => size)).Concat(lists.Count > 1 ? alone : []);
    }

    private static Dictionary<string, string> Shape(List<string> names, List<string> lists, Func<string, int> sizeOf)
    {
        var values = names.ToDictionary(n => n, _ => "", StringComparer.Ordinal);
        foreach (var list in lists)
            Add(values, list, JsonSerializer.Serialize(Enumerable.Repeat("", sizeOf(list))));
        return values;
    }

    private static bool IsAlone(string text) => InputTemplate.Parse(text) is [TemplatePart.Input];

    private static bool IsWord(string script, TemplatePart.Input part)
    {
        var end = part.Index + part.Length;
        return (part.Index == 0 || char.IsWhiteSpace(script[part.Index - 1]) || script[part.Index - 1] == '(')
            && (end == script.Length || char.IsWhiteSpace(script[end]) || script[end] is ';' or ')' or '|' or '&');
    }

    private static int? Count(string name, IReadOnlyDictionary<string, string> values) =>
        values.TryGetValue(CountOf(name), out var count) ? int.Parse(count, CultureInfo.InvariantCulture) : null;

    private static string CountOf(string name) => name + "[]";

    private static string ItemOf(string name, int index) => string.Create(CultureInfo.InvariantCulture, $"{name}[{index}]");

    private static string? Text(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString(),
        JsonValueKind.Number => value.GetRawText(),
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => null,
    };
}
