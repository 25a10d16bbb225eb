namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Inputs of type <c>list</c>. Where one stands alone, each of its items is an argument of its own. Among a session's values the list has its JSON
/// text under its name, and its items under names that no other input can have.
/// </summary>
internal static class ListInputs
{
    /// <summary>Most items.</summary>
    public const int MostItems = 1000;

    /// <summary>Most characters of all items: what a program is started with has a limit.</summary>
    public const int MostCharacters = 128 * 1024;

    /// <summary>Numbers of items with which a command is checked: none, one, and more, where later words change places.</summary>
    private static readonly int[] Sizes = [1, 0, 2, 3];

    /// <summary>Puts a list among the values of a session.</summary>
    public static void Add(IDictionary<string, string> values, string name, string json)
    {
        var items = Read(json)!;
        values[name] = json;
        values[CountOf(name)] = items.Count.ToString(CultureInfo.InvariantCulture);
        for (var i = 0; i < items.Count; i++)
            values[ItemOf(name, i)] = items[i];
    }

    /// <summary>The names under which the values hold an input: one, or those of a list.</summary>
    public static IEnumerable<string> NamesOf(string name, IReadOnlyDictionary<string, string> values)
    {
        if (!values.ContainsKey(name))
            return [];
        return Count(name, values) is { } count ? [name, CountOf(name), .. Enumerable.Range(0, count).Select(i => ItemOf(name, i))] : [name];
    }

    /// <summary>Whether the values hold a list under this name.</summary>
    public static bool IsList(string name, IReadOnlyDictionary<string, string> values) => values.ContainsKey(CountOf(name));

    /// <summary>The items of a JSON array of texts, numbers and booleans; one such value counts as a list of one. Null when it is neither.</summary>
    public static IReadOnlyList<string>? Read(string json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Array)
            return Text(root) is { } one ? [one] : null;
        var items = root.EnumerateArray().Select(Text).ToList();
        return items.Contains(null) ? null : [.. items.OfType<string>()];
    }

    /// <summary>Items as the JSON text of a list.</summary>
    public static string Write(IEnumerable<string> items) => JsonSerializer.Serialize(items);

    /// <summary>Texts in which each list that stands alone is repeated for its items, and the value of every template in order.</summary>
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

    /// <summary>The same for a script, where the items stand behind each other as words.</summary>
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

    /// <summary>Why a list cannot stand where a command has it; null when it can.</summary>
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
    /// The values with which a command must be checked, because the number of items decides which place the words behind them have. Each list has
    /// every size while the others have one item, and all have the same.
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
