using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Validates document nodes against a schema and reports every violation.</summary>
internal sealed class ShapeValidator(RunbookProblemCollector problems)
{
    // Cache compiled patterns here, because the runtime's regex cache holds only 15 and the schema has more.
    private static readonly ConcurrentDictionary<string, Regex> RegexCache = new(StringComparer.Ordinal);

    public void ValidateNode(RawNode node, ValueShape shape, string path)
    {
        switch (shape)
        {
            case ObjectShape map:
                ValidateMap(node, map, path);
                break;
            case DictionaryShape table:
                ValidateTable(node, table, path);
                break;
            case ListShape list:
                ValidateList(node, list, path);
                break;
            case UnionShape either:
                ValidateEitherShape(node, either, path);
                break;
            default:
                ValidateScalar(node, shape, path);
                break;
        }
    }

    private void ValidateMap(RawNode node, ObjectShape shape, string path)
    {
        if (node is not RawMap map)
        {
            var example = shape.Fields is [var only] ? $" such as {{{only.Name}: ...}}" : "";
            problems.Add(node.Mark, path, $"Must be a mapping{example}, not {node.KindDescription}.");
            return;
        }

        foreach (var field in map.Fields)
        {
            var fieldShape = Array.Find(shape.Fields, f => f.Name == field.Name);
            if (fieldShape is null)
                problems.Add(field.Mark, JoinPath(path, field.Name), FormatUnknownFieldError(field.Name, shape));
            else if (ValidateFieldCombination(field.Name, map, shape) is { } message)
                problems.Add(field.Mark, JoinPath(path, field.Name), message);
            else
                ValidateNode(field.Value, fieldShape.Shape, JoinPath(path, field.Name));
        }

        foreach (var field in shape.Fields)
        {
            if (field.Required && map[field.Name] is null
                && !Array.Exists(shape.Substitutes, other => other.ReplacedField == field.Name && map[other.Name] is not null))
                problems.Add(map.Mark, JoinPath(path, field.Name), $"The field {field.Name} is required.");
        }
    }

    /// <summary>
    /// Returns an error message if the field conflicts with, or requires, another field of the mapping. Otherwise returns null.
    /// </summary>
    private static string? ValidateFieldCombination(string name, RawMap map, ObjectShape shape)
    {
        if (Array.Find(shape.Substitutes, other => map[other.Name] is not null) is { } other)
            return other.AllowsField(name) ? null
                : $"`{name}` cannot be used with `{other.Name}`. Allowed fields: {string.Join(", ", other.SharedFields.Concat(other.ExclusiveFields))}. {other.OtherFieldsHint}";
        return Array.Find(shape.Substitutes, absent => absent.ExclusiveFields.Contains(name)) is { } missing
            ? $"The field `{name}` requires `{missing.Name}`."
            : null;
    }

    private void ValidateTable(RawNode node, DictionaryShape shape, string path)
    {
        if (node is not RawMap map)
            problems.Add(node.Mark, path, $"Must be a mapping, not {node.KindDescription}.");
        else if (map.Fields.Count > shape.MaxEntries)
            problems.Add(node.Mark, path, $"Must have at most {shape.MaxEntries} entries, but has {map.Fields.Count}.");
        else
            foreach (var field in map.Fields)
            {
                if (shape.Name is not null && GetTextError(field.Name, shape.Name) is { } message)
                    problems.Add(field.Mark, JoinPath(path, field.Name), message);
                ValidateNode(field.Value, shape.Value, JoinPath(path, field.Name));
            }
    }

    private static string FormatUnknownFieldError(string name, ObjectShape shape)
    {
        var truncated = name.Length > 64 ? name[..64] + "..." : name;
        var suggestion = SpellingSuggester.FindClosestMatch(name, shape.Fields.Select(f => f.Name));
        return suggestion is null ? $"Unknown field {truncated}." : $"Unknown field {truncated}. Did you mean {suggestion}?";
    }

    private void ValidateList(RawNode node, ListShape shape, string path)
    {
        if (shape.AllowsMissingValue && node is RawScalar { Scalar: ScalarKind.Null }) return;
        if (node is not RawList list)
        {
            problems.Add(node.Mark, path, $"Must be a list, not {node.KindDescription}.");
            return;
        }

        if (list.Items.Count < shape.MinItems)
            problems.Add(node.Mark, path, $"Must have at least {shape.MinItems} {(shape.MinItems == 1 ? "entry" : "entries")}.");
        if (list.Items.Count > shape.MaxItems)
        {
            problems.Add(node.Mark, path, $"Must have at most {shape.MaxItems} entries, but has {list.Items.Count}.");
            return;
        }

        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < list.Items.Count; i++)
        {
            ValidateNode(list.Items[i], shape.Item, $"{path}[{i}]");
            if (shape.Unique && list.Items[i] is RawScalar scalar && !seen.Add(scalar.Text))
                problems.Add(scalar.Mark, $"{path}[{i}]", $"{QuoteForMessage(scalar.Text)} is listed twice.");
        }
    }

    private void ValidateEitherShape(RawNode node, UnionShape shape, string path)
    {
        var option = Array.Find(shape.Options, o => MatchesNodeKind(node, o));
        if (option is null)
            problems.Add(node.Mark, path, $"{shape.Description} Found {node.KindDescription}.");
        else
            ValidateNode(node, option, path);
    }

    private static bool MatchesNodeKind(RawNode node, ValueShape shape) => shape switch
    {
        ObjectShape => node is RawMap,
        ListShape => node is RawList,
        _ => node is RawScalar { Scalar: not ScalarKind.Null },
    };

    private void ValidateScalar(RawNode node, ValueShape shape, string path)
    {
        if (node is not RawScalar scalar)
        {
            problems.Add(node.Mark, path, $"Must be {DescribeExpectedType(shape)}, not {node.KindDescription}.");
            return;
        }

        if (GetScalarError(scalar, shape) is { } message)
            problems.Add(scalar.Mark, path, message);
    }

    private static string? GetScalarError(RawScalar scalar, ValueShape shape) =>
        shape switch
        {
            TextShape text when scalar.Scalar == ScalarKind.Text => GetTextError(scalar.Text, text),
            CommandArgumentShape word when scalar.Scalar != ScalarKind.Null => GetLooseTextError(scalar.Text, word),
            ChoiceShape choice when scalar.Scalar == ScalarKind.Text => GetChoiceError(scalar.Text, choice),
            BooleanShape when scalar.Scalar == ScalarKind.Boolean => null,
            IntegerShape range when scalar.Scalar == ScalarKind.Integer => GetIntegerError(scalar.Text, range),
            NumberShape range when scalar.Scalar is ScalarKind.Integer or ScalarKind.Number => GetNumberError(scalar.Text, range),
            CountOrPercentShape when scalar.Scalar is ScalarKind.Integer or ScalarKind.Text => GetHostCountError(scalar.Text),
            DurationShape range when scalar.Scalar == ScalarKind.Text => GetDurationError(scalar.Text, range),
            DurationShape when scalar.Scalar is ScalarKind.Integer or ScalarKind.Number =>
                $"A duration needs a unit: write {QuoteForMessage(scalar.Text + "s")} for seconds.",
            _ => $"Must be {DescribeExpectedType(shape)}, not {scalar.KindDescription}.",
        };

    // Backtracking is safe here: the patterns come from the schema, not from users, and each scans the text only once.
    private static Regex CompilePattern(string pattern) =>
        new(pattern.Replace("$", "\\z", StringComparison.Ordinal), RegexOptions.CultureInvariant, Regex.InfiniteMatchTimeout);

    internal static string? GetTextError(string text, TextShape shape)
    {
        if (text.Length == 0 && !shape.AllowEmpty || !shape.AllowEmpty && string.IsNullOrWhiteSpace(text))
            return "Must not be empty.";
        if (text.Length > shape.MaxLength)
            return $"Must have at most {shape.MaxLength} characters, but has {text.Length}.";
        if (UnsafeCharacterValidator.ValidateText(text, shape.Multiline) is { } unsafeText)
            return $"The text {unsafeText}.";
        if (
            shape.Pattern is not null
            && !(shape.AllowsInputTemplates && InputTemplateParser.HasTemplate(text))
            && !RegexCache.GetOrAdd(shape.Pattern, static p => CompilePattern(p)).IsMatch(text)
        )
            return $"{QuoteForMessage(text)} is not valid: must be {shape.PatternDescription}.";
        return null;
    }

    private static string? GetLooseTextError(string text, CommandArgumentShape shape)
    {
        if (text.Length > shape.MaxLength)
            return $"Must have at most {shape.MaxLength} characters, but has {text.Length}.";
        return UnsafeCharacterValidator.ValidateText(text, multiline: true) is { } problem ? $"The text {problem}." : null;
    }

    private static string? GetChoiceError(string text, ChoiceShape shape)
    {
        if (shape.Choices.Contains(text))
            return null;
        var suggestion = SpellingSuggester.FindClosestMatch(text, shape.Choices);
        return $"{QuoteForMessage(text)} is not one of {string.Join(", ", shape.Choices)}."
            + (suggestion is null ? "" : $" Did you mean {suggestion}?");
    }

    private static string? GetIntegerError(string text, IntegerShape shape) =>
        long.Parse(text, CultureInfo.InvariantCulture) is var value && value >= shape.Min && value <= shape.Max
            ? null : $"Must be between {shape.Min} and {shape.Max}, but is {QuoteForMessage(text)}.";

    private static string? GetNumberError(string text, NumberShape shape) =>
        double.Parse(text, CultureInfo.InvariantCulture) is var value && value >= shape.Min && value <= shape.Max
            ? null : $"Must be between {shape.Min} and {shape.Max}, but is {QuoteForMessage(text)}.";

    private static string? GetHostCountError(string text) =>
        HostCountOrPercent.TryParse(text, out _)
            ? null
            : $"{QuoteForMessage(text)} must be a number of hosts, such as 2, or a percentage from 1% to 100%.";

    private static string? GetDurationError(string text, DurationShape shape)
    {
        if (!DurationFormat.TryParse(text, out var value))
            return $"{QuoteForMessage(text)} is not a duration. Use a format such as 90s, 10m, 1h30m or 00:10:00.";
        return value >= shape.Min && value <= shape.Max
            ? null : $"Must be between {DurationFormat.Format(shape.Min)} and {DurationFormat.Format(shape.Max)}, but is {QuoteForMessage(text)}.";
    }

    private static string DescribeExpectedType(ValueShape shape) => shape switch
    {
        BooleanShape => "true or false",
        IntegerShape => "a whole number",
        NumberShape => "a number",
        DurationShape => "a duration such as 90s",
        ChoiceShape choice => "one of " + string.Join(", ", choice.Choices),
        CountOrPercentShape => "a number of hosts or a percentage",
        _ => "text",
    };

    internal static string JoinPath(string path, string name) => path.Length == 0 ? name : path + "." + name;

    internal static string QuoteForMessage(string text) => text.Length > 80 ? $"\"{text[..80]}...\"" : $"\"{text}\"";
}
