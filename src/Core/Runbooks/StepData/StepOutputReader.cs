using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Extracts a step's output values from its standard output or from a file that it wrote.</summary>
public static class StepOutputReader
{
    /// <summary>The maximum length of an output value, in characters.</summary>
    public const int MaxLength = 4096;

    private static readonly TimeSpan MatchLimit = TimeSpan.FromSeconds(2);

    /// <summary>Extracts an output value from text using the rule. On failure, returns null and sets the reason.</summary>
    public static string? Read(StepOutputRule rule, string text, out string? problem)
    {
        problem = null;
        if (!rule.Ignore.IsDefault)
            return Digest(text, rule.Ignore);
        if (rule.Json is { } pointer)
        {
            if (Place(text, pointer, out problem) is not { } found)
                return null;
            text = found;
        }

        if (rule.Pattern is { } pattern)
        {
            var match = Regex.Match(text, pattern, RegexOptions.NonBacktracking | RegexOptions.Multiline | RegexOptions.CultureInvariant, MatchLimit);
            if (!match.Success)
            {
                problem = "its pattern did not match";
                return null;
            }

            text = match.Groups.Count > 1 ? match.Groups[1].Value : match.Value;
        }

        text = text.TrimEnd('\r', '\n');
        problem = Problem(text);
        return problem is null ? text : null;
    }

    private static string Digest(string text, ImmutableArray<string> ignore)
    {
        var lines = ComparisonHeadings.WithoutTimes(text).Split('\n').Where(line => !ignore.Any(pattern =>
            Regex.IsMatch(line, pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, MatchLimit)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
    }

    /// <summary>Returns an error message if the value is too long or contains unsafe characters, or null.</summary>
    public static string? Problem(string value) => value.Length > MaxLength
        ? $"it has {value.Length} characters; the maximum is {MaxLength}"
        : TextSafety.Problem(value, multiline: true);

    private static string? Place(string text, string pointer, out string? problem)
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
            var at = document.RootElement;
            foreach (
                var part in pointer
                    .Split('/')
                    .Skip(1)
                    .Select(p => p.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal))
            )
            {
                var isThere = at.ValueKind switch
                {
                    JsonValueKind.Object => at.TryGetProperty(part, out at),
                    JsonValueKind.Array when int.TryParse(part, out var index) && index >= 0 && index < at.GetArrayLength() => (
                        at = at[index]
                    ).ValueKind != JsonValueKind.Undefined,
                    _ => false,
                };
                if (isThere)
                    continue;
                problem = $"the JSON document has no value at {pointer}";
                return null;
            }

            return at.ValueKind == JsonValueKind.String ? at.GetString() : at.GetRawText();
        }
        catch (JsonException error)
        {
            problem = $"not a JSON document: {error.Message}";
            return null;
        }
    }
}
