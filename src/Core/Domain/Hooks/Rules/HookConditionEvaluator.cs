using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>A compiled hook condition that can be evaluated against many alerts.</summary>
internal sealed class HookConditionEvaluator
{
    private const int MaxPatternLength = 500;
    private const int MaxChoices = 100;
    private const int MaxDisplayLength = 200;

    // No timeout is needed: non-backtracking patterns run in linear time, and the delivery size is limited.
    private static readonly TimeSpan MatchTimeout = Regex.InfiniteMatchTimeout;
    private readonly HookCondition _condition;
    private readonly Regex? _pattern;

    private HookConditionEvaluator(HookCondition condition, Regex? pattern) => (_condition, _pattern) = (condition, pattern);

    /// <summary>The names of the pattern's named capture groups.</summary>
    internal IEnumerable<string> GroupNames => _pattern?.GetGroupNames().Where(n => !char.IsAsciiDigit(n[0])) ?? [];

    /// <summary>Compiles a condition. If it is invalid, returns null and sets <paramref name="error"/> to the field and its error.</summary>
    internal static HookConditionEvaluator? Parse(HookCondition condition, bool isStored, out (string Member, string Message) error)
    {
        error = GetValidationError(condition);
        if (error.Message is not null) return null;
        try
        {
            // Compile the pattern alone, because `a)|(?:b` would escape the anchors. A stored rule can have such a pattern.
            if (!isStored && condition.Pattern is not null) _ = new Regex(condition.Pattern, RegexOptions.NonBacktracking, MatchTimeout);
            // Anchor with `\A` and `\z` to match the whole value; `$` also matches before a trailing newline.
            var pattern = condition.Pattern is { } text
                ? new Regex(@"\A(?:" + text + @")\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, MatchTimeout)
                : null;
            return new(condition, pattern);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            error = ("pattern", "is not a valid or supported regular expression: " + e.Message);
            return null;
        }
    }

    /// <summary>Returns whether the alert satisfies the condition, and adds the pattern's captures to <paramref name="groups"/>.</summary>
    internal bool IsMatch(JsonObject alert, IDictionary<string, string> groups)
    {
        var found = JsonPointer.FindValue(alert, _condition.Pointer);
        if (_condition.Exists is { } exists)
            return exists == found is not null;
        var text = JsonPointer.GetScalarText(found);
        if (text is null) return false;
        if (_condition.EqualTo is { } expected)
            return text == expected;
        if (_condition.OneOf is { } choices)
            return choices.Contains(text, StringComparer.Ordinal);
        var match = _pattern!.Match(text);
        if (!match.Success) return false;
        foreach (var name in GroupNames) groups[name] = match.Groups[name].Value;
        return true;
    }

    /// <summary>Describes why the alert does not satisfy the condition.</summary>
    internal RuleTrial ExplainMismatch(string rule, JsonObject alert, Func<string, string> redact)
    {
        var found = JsonPointer.FindValue(alert, _condition.Pointer);
        var value = found is null ? null : TruncateForDisplay(redact(JsonPointer.GetScalarText(found) ?? found.ToJsonString()));
        var actual = value is null ? "is missing" : found is JsonObject or JsonArray ? $"is {value} (not a string)" : $"is '{value}'";
        var expected = _condition switch
        {
            { Exists: true } => "must be present",
            { Exists: false } => "must be absent",
            { EqualTo: { } text } => $"must be '{text}'",
            { OneOf: { } choices } => $"must be one of {string.Join(", ", choices.Select(c => $"'{c}'"))}",
            _ => $"must match {_condition.Pattern}",
        };
        return new(rule, false) { Failed = _condition, Value = value, Detail = $"{_condition.Pointer} {actual}, but {expected}" };
    }

    private static string TruncateForDisplay(string value) => value.Length <= MaxDisplayLength ? value : value[..MaxDisplayLength] + "...";

    private static (string Member, string Message) GetValidationError(HookCondition condition)
    {
        var pointerError = JsonPointer.GetSyntaxError(condition.Pointer);
        if (pointerError is not null) return ("pointer", pointerError);
        var operatorCount = new object?[] { condition.EqualTo, condition.OneOf, condition.Pattern, condition.Exists }.Count(t => t is not null);
        if (operatorCount != 1) return ("pointer", "requires exactly one of 'equals', 'one_of', 'pattern' or 'exists'");
        if (condition.OneOf is { } choices && choices.Length is 0 or > MaxChoices)
            return ("one_of", $"must have 1 to {MaxChoices} values");
        return condition.Pattern is { Length: > MaxPatternLength } ? ("pattern", $"must have at most {MaxPatternLength} characters") : default;
    }
}
