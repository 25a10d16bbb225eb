using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Extracts a step's output values from its standard output or from a file that it wrote.</summary>
public static class StepOutputReader
{
    /// <summary>The maximum length of an output value, in characters.</summary>
    public const int MaxLength = 4096;

    private const int MaxListLength = 60 * 1024;
    private const RegexOptions PatternOptions = RegexOptions.NonBacktracking | RegexOptions.Multiline | RegexOptions.CultureInvariant;

    private const int SearchLimitMs = 2000;
    private const string SplitAdvice = @"To split at tabs, give the output `pattern: '[^\t\r\n]+'`";

    /// <summary>Returns how long each output of a step may be. Lists share what one result of a worker can hold.</summary>
    public static int GetMaxLength(PlannedStep step, StepOutputRule rule)
    {
        var single = step.AllHosts.IsEmpty ? MaxLength : PerHostOutputResolver.MaxLength;
        if (!rule.IsList)
            return single;
        return Math.Max(single, MaxListLength / step.Outputs.Count(output => output.IsList) / Math.Max(1, step.AllHosts.Length));
    }

    /// <summary>Returns whether a reported value has its output's type and is within its limits.</summary>
    public static bool IsValid(PlannedStep step, NamedValue output)
    {
        if (step.Outputs.IsDefault || step.Outputs.FirstOrDefault(rule => rule.Name == output.Name) is not { } rule)
            return false;
        if (output.Value.Length > GetMaxLength(step, rule))
            return false;
        return rule.IsList ? ParseList(output.Value) is { } items && ValidateItems(items) is null : ValidateValue(output.Value) is null;
    }

    /// <summary>Returns the items of a list output, or null if the value is not a JSON array of simple values.</summary>
    public static IReadOnlyList<string>? ParseList(string value)
    {
        try
        {
            return value.StartsWith('[') ? ListInputExpander.ParseItems(value) : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Returns the value of an output from the cells of its column, or null and the reason.</summary>
    public static string? ExtractCells(StepOutputRule rule, IReadOnlyList<string?> cells, out string? problem)
    {
        problem = cells.Contains(null) ? "the column has a NULL. Use COALESCE, or leave the row out" : null;
        if (problem is null && !rule.IsList && cells.Count != 1)
            problem = cells.Count == 0 ? "the query returned no rows" : "the query returned several rows. For all of them, set `type: list`";
        if (problem is not null)
            return null;
        const string Advice = "Return one row for each item, or replace the tab in the query";
        return rule.IsList ? ToList([.. cells.OfType<string>()], Advice, out problem) : ExtractValue(rule, cells[0]!, out problem);
    }

    private static string? ExtractList(StepOutputRule rule, string text, out string? problem)
    {
        if (rule.Json is not null)
        {
            problem = "its JSON value is not an array of strings or numbers";
            if (ParseList(text) is not { } elements)
                return null;
            return ToList(rule.Pattern is null ? elements : [.. elements.SelectMany(item => ListMatches(rule, item))], SplitAdvice, out problem);
        }

        var items = rule.Pattern is null ? text.Split('\n').Select(line => line.TrimEnd('\r')) : ListMatches(rule, text);
        return ToList([.. items.Where(item => item.Length > 0).Take(ListInputExpander.MaxItems + 1)], SplitAdvice, out problem);
    }

    private static IEnumerable<string> ListMatches(StepOutputRule rule, string text) =>
        BoundedRegex.For(rule.Pattern!, PatternOptions, SearchLimitMs).Matches(text).Select(GetMatchedText);

    private static string GetMatchedText(Match match) => match.Groups.Count > 1 ? match.Groups[1].Value : match.Value;

    /// <summary>Tools such as the AWS CLI print several values on a line, and a command would take them for one name.</summary>
    private static string? ToList(IReadOnlyList<string> items, string tabAdvice, out string? problem)
    {
        var hasTab = items.Any(item => item.Contains('\t', StringComparison.Ordinal));
        problem = hasTab ? $"an item contains a tab, so it may be several values. {tabAdvice}" : ValidateItems(items);
        return problem is null ? ListInputExpander.SerializeItems(items) : null;
    }

    private static string? ValidateItems(IReadOnlyList<string> items)
    {
        if (items.Count > ListInputExpander.MaxItems)
            return $"it has more than {ListInputExpander.MaxItems} items";
        return items.Select(ValidateValue).OfType<string>().Select(problem => $"an item is invalid: {problem}").FirstOrDefault();
    }

    /// <summary>Extracts an output value from text using the rule. On failure, returns null and sets the reason.</summary>
    public static string? ExtractValue(StepOutputRule rule, string text, out string? problem)
    {
        problem = null;
        if (!rule.Ignore.IsDefault)
            return ComputePreviewDigest(text, rule.Ignore);
        if (rule.Json is { } pointer)
        {
            if (EvaluateJsonPointer(text, pointer, out problem) is not { } jsonValue)
                return null;
            text = jsonValue;
        }

        if (rule.IsList)
            return ExtractList(rule, text, out problem);
        if (rule.Pattern is { } pattern)
        {
            var match = BoundedRegex.For(pattern, PatternOptions, SearchLimitMs).Match(text);
            if (!match.Success)
            {
                problem = "its pattern did not match";
                return null;
            }

            text = GetMatchedText(match);
        }

        text = text.TrimEnd('\r', '\n');
        problem = ValidateValue(text);
        return problem is null ? text : null;
    }

    private static string ComputePreviewDigest(string text, ImmutableArray<string> ignorePatterns)
    {
        var lines = DiffOutputNormalizer.RemoveVolatileParts(text).Split('\n').Where(line => !ignorePatterns.Any(pattern =>
            BoundedRegex.For(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, SearchLimitMs).IsMatch(line)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
    }

    /// <summary>Returns an error message if the value is too long or contains unsafe characters, or null.</summary>
    public static string? ValidateValue(string value) => value.Length > MaxLength
        ? $"it has {value.Length} characters; the maximum is {MaxLength}"
        : UnsafeCharacterValidator.ValidateText(value, multiline: true);

    private static string? EvaluateJsonPointer(string text, string pointer, out string? problem)
    {
        problem = null;
        try
        {
            using var document = JsonDocument.Parse(
                text,
                new JsonDocumentOptions
                {
                    MaxDepth = 64,
                    CommentHandling = JsonCommentHandling.Skip,
                    AllowTrailingCommas = true,
                }
            );
            var current = document.RootElement;
            foreach (
                var part in pointer
                    .Split('/')
                    .Skip(1)
                    .Select(p => p.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal))
            )
            {
                var exists = current.ValueKind switch
                {
                    JsonValueKind.Object => current.TryGetProperty(part, out current),
                    JsonValueKind.Array when int.TryParse(part, out var index) && index >= 0 && index < current.GetArrayLength() => (
                        current = current[index]
                    ).ValueKind != JsonValueKind.Undefined,
                    _ => false,
                };
                if (exists)
                    continue;
                problem = $"the JSON document has no value at {pointer}";
                return null;
            }

            return current.ValueKind == JsonValueKind.String ? current.GetString() : current.GetRawText();
        }
        catch (JsonException error)
        {
            problem = $"not a JSON document: {error.Message}";
            return null;
        }
    }
}
