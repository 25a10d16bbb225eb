using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Hooks;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>A compiled hook condition that can be evaluated against many alerts.</summary>
internal sealed class HookConditionTest
{
    private const int MaxPattern = 500;
    private const int MaxChoices = 100;
    private const int MaxShown = 200;

    // No timeout is needed: non-backtracking patterns run in linear time, and the delivery size is limited.
    private static readonly TimeSpan NoLimit = Regex.InfiniteMatchTimeout;
    private readonly HookCondition _condition;
    private readonly Regex? _pattern;

    private HookConditionTest(HookCondition condition, Regex? pattern) => (_condition, _pattern) = (condition, pattern);

    /// <summary>The names of the pattern's named capture groups.</summary>
    internal IEnumerable<string> Groups => _pattern?.GetGroupNames().Where(n => !char.IsAsciiDigit(n[0])) ?? [];

    /// <summary>Compiles a condition. If it is invalid, returns null and sets <paramref name="problem"/> to the field and its error.</summary>
    internal static HookConditionTest? Parse(HookCondition condition, out (string Member, string Message) problem)
    {
        problem = Problem(condition);
        if (problem.Message is not null) return null;
        try
        {
            // Anchor with `\A` and `\z` to match the whole value; `$` also matches before a trailing newline.
            var pattern = condition.Pattern is { } text
                ? new Regex(@"\A(?:" + text + @")\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, NoLimit)
                : null;
            return new(condition, pattern);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            problem = ("pattern", "is not a valid or supported regular expression: " + e.Message);
            return null;
        }
    }

    /// <summary>Returns whether the alert satisfies the condition, and adds the pattern's captures to <paramref name="groups"/>.</summary>
    internal bool Holds(JsonObject alert, IDictionary<string, string> groups)
    {
        var found = JsonPointer.Find(alert, _condition.Pointer);
        if (_condition.Exists is { } exists) return exists == found is not null;
        if (JsonPointer.TextOf(found) is not { } text) return false;
        if (_condition.EqualTo is { } equal) return text == equal;
        if (_condition.OneOf is { } choices) return choices.Contains(text, StringComparer.Ordinal);
        var match = _pattern!.Match(text);
        if (!match.Success) return false;
        foreach (var name in Groups) groups[name] = match.Groups[name].Value;
        return true;
    }

    /// <summary>Describes why the alert does not satisfy the condition.</summary>
    internal RuleTrial Explain(string rule, JsonObject alert, Func<string, string> mask)
    {
        var found = JsonPointer.Find(alert, _condition.Pointer);
        var value = found is null ? null : Shown(mask(JsonPointer.TextOf(found) ?? found.ToJsonString()));
        var has = value is null ? "is missing" : found is JsonObject or JsonArray ? $"is {value} (not a string)" : $"is '{value}'";
        var wanted = _condition switch
        {
            { Exists: true } => "must be present",
            { Exists: false } => "must be absent",
            { EqualTo: { } text } => $"must be '{text}'",
            { OneOf: { } choices } => $"must be one of {string.Join(", ", choices.Select(c => $"'{c}'"))}",
            _ => $"must match {_condition.Pattern}",
        };
        return new(rule, false) { Failed = _condition, Value = value, Detail = $"{_condition.Pointer} {has}, but {wanted}" };
    }

    private static string Shown(string value) => value.Length <= MaxShown ? value : value[..MaxShown] + "...";

    private static (string Member, string Message) Problem(HookCondition condition)
    {
        if (JsonPointer.Problem(condition.Pointer) is { } pointer) return ("pointer", pointer);
        var tests = new object?[] { condition.EqualTo, condition.OneOf, condition.Pattern, condition.Exists }.Count(t => t is not null);
        if (tests != 1) return ("pointer", "requires exactly one of 'equals', 'one_of', 'pattern' or 'exists'");
        if (condition.OneOf is { } choices && choices.Length is 0 or > MaxChoices) return ("one_of", $"must have 1 to {MaxChoices} values");
        return condition.Pattern is { Length: > MaxPattern } ? ("pattern", $"must have at most {MaxPattern} characters") : default;
    }
}
