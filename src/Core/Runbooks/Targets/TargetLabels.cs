using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>The rules for the labels of every kind of target.</summary>
public static class TargetLabels
{
    public const string FieldName = "labels";

    public const int MaxCount = 64;

    public const int MaxKeyLength = 64;

    public const int MaxValueLength = 256;

    /// <summary>The maximum length of the labels that hold a space-separated list: a host's groups and its aliases.</summary>
    public const int MaxListLength = 4096;

    /// <summary>Returns an error message if the label is invalid, or null.</summary>
    public static string? ValidateLabel(string key, string value)
    {
        var isValidKey = key.Length is > 0 and <= MaxKeyLength && char.IsAsciiLetterOrDigit(key[0])
            && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/');
        if (!isValidKey)
            return $"a key must start with a letter or digit, contain only letters, digits, '.', '_', '-' and '/', and have at most {MaxKeyLength} "
                + "characters";
        if (key == LabelSelectorTerm.NameKey) return "'name' is reserved for the host name in selectors; use a different key";
        var maxLength = key is LabelSelectorTerm.GroupKey or LabelSelectorTerm.AliasKey ? MaxListLength : MaxValueLength;
        if (value.Length == 0 || value.Length > maxLength) return $"a value must have 1 to {maxLength} characters";
        // A value that contains selector syntax characters could never be selected.
        return value.Any(c => char.IsControl(c) || c is ',' or '|' or '*') ? "a value must not contain control characters, ',', '|' or '*'" : null;
    }

    internal static IEnumerable<string> ValidateAll(ImmutableSortedDictionary<string, string> labels, Func<string, string, string?> validateLabel)
    {
        if (labels.Count > MaxCount)
            yield return $"must have at most {MaxCount} entries";
        foreach (var (key, value) in labels)
        {
            if (validateLabel(key, value) is { } problem)
                yield return $"{HostSelector.SanitizeForMessage(key)}: {problem}";
        }
    }
}
