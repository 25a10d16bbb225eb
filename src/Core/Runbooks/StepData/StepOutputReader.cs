using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>Extracts a step's output values from its standard output or from a file that it wrote.</summary>
public static class StepOutputReader
{
    /// <summary>The maximum length of an output value, in characters.</summary>
    public const int MaxLength = 4096;

    private static readonly TimeSpan RegexTimeout = TimeSpan.FromSeconds(2);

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

        if (rule.Pattern is { } pattern)
        {
            var match = Regex.Match(
                text, pattern, RegexOptions.NonBacktracking | RegexOptions.Multiline | RegexOptions.CultureInvariant, RegexTimeout);
            if (!match.Success)
            {
                problem = "its pattern did not match";
                return null;
            }

            text = match.Groups.Count > 1 ? match.Groups[1].Value : match.Value;
        }

        text = text.TrimEnd('\r', '\n');
        problem = ValidateValue(text);
        return problem is null ? text : null;
    }

    private static string ComputePreviewDigest(string text, ImmutableArray<string> ignorePatterns)
    {
        var lines = DiffOutputNormalizer.RemoveVolatileParts(text).Split('\n').Where(line => !ignorePatterns.Any(pattern =>
            Regex.IsMatch(line, pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, RegexTimeout)));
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
