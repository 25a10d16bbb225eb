using System.Collections.Frozen;
using System.Text.Json.Nodes;
using Cavra.Actors.Hooks;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>A compiled hook rule that can be evaluated against many alerts.</summary>
internal sealed class HookRuleEvaluator
{
    private const int MaxNameLength = 64;
    private const int MaxConditions = 20;
    private const int MaxInputs = 64;

    /// <summary>The maximum length of a ticket or runbook ID. User requests have the same limit.</summary>
    private const int MaxIdLength = 200;

    private static readonly FrozenDictionary<string, EnvironmentProfile> Profiles =
        Enum.GetValues<EnvironmentProfile>().ToFrozenDictionary(p => p.ToWireName());
    private readonly ImmutableArray<HookConditionEvaluator> _conditions;
    private readonly HookTemplate? _ticket, _runbook, _profile;
    private readonly ImmutableSortedDictionary<string, HookInputTemplate> _inputs;

    internal HookRuleEvaluator(HookRule rule, bool isStored)
    {
        Rule = rule;
        var conditions = ImmutableArray.CreateBuilder<HookConditionEvaluator>();
        for (var i = 0; i < rule.When.Length; i++)
        {
            if (HookConditionEvaluator.Parse(rule.When[i], isStored, out var error) is { } condition) conditions.Add(condition);
            else Errors.Add(($"when[{i}].{error.Member}", error.Message));
        }

        _conditions = conditions.ToImmutable();
        var groups = _conditions.SelectMany(w => w.GroupNames).ToFrozenSet(StringComparer.Ordinal);
        _ticket = ParseTemplate("ticket", rule.Ticket, groups);
        _runbook = ParseTemplate("runbook", rule.Runbook, groups);
        _profile = ParseTemplate("environment_profile", rule.EnvironmentProfile, groups);
        _inputs = rule.Inputs.ToImmutableSortedDictionary(
            i => i.Key, i => new HookInputTemplate(i.Value, text => ParseTemplate("inputs." + i.Key, text, groups)));
        if (rule.Name.Length is 0 or > MaxNameLength || rule.Name.Any(char.IsControl))
            Errors.Add(("name", $"must have 1 to {MaxNameLength} characters"));
        if (rule.When.Length > MaxConditions) Errors.Add(("when", $"must have at most {MaxConditions} conditions"));
        if (rule.Inputs.Count > MaxInputs) Errors.Add(("inputs", $"must have at most {MaxInputs} entries"));
        if (string.IsNullOrWhiteSpace(rule.Ticket)) Errors.Add(("ticket", "must not be empty"));
        if (rule.EnvironmentProfile is { } profile && !profile.Contains("{{", StringComparison.Ordinal) && !Profiles.ContainsKey(profile))
        {
            var names = string.Join(", ", Profiles.Keys.Order(StringComparer.Ordinal));
            Errors.Add(("environment_profile", $"must be one of {names}, or a template"));
        }
    }

    internal HookRule Rule { get; }

    /// <summary>The rule's validation errors by field. Do not evaluate a rule that has errors.</summary>
    internal List<(string Member, string Message)> Errors { get; } = [];

    /// <summary>Returns the named captures of the rule's patterns, or null if the rule does not match.</summary>
    internal IReadOnlyDictionary<string, string>? MatchAlert(JsonObject alert)
    {
        var groups = new Dictionary<string, string>(StringComparer.Ordinal);
        return _conditions.All(w => w.IsMatch(alert, groups)) ? groups : null;
    }

    /// <summary>Returns whether the rule matches and, if not, the first failing condition and the alert's value.</summary>
    internal RuleTrial ExplainMatch(JsonObject alert, Func<string, string> redact)
    {
        var groups = new Dictionary<string, string>(StringComparer.Ordinal);
        return _conditions.FirstOrDefault(w => !w.IsMatch(alert, groups)) is { } failed
            ? failed.ExplainMismatch(Rule.Name, alert, redact)
            : new(Rule.Name, true);
    }

    /// <summary>
    /// Builds the session request for an alert and validates it like a user's request. On failure, returns null and sets
    /// <paramref name="error"/>.
    /// </summary>
    internal AlertRun? BuildSessionRequest(JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? error)
    {
        var runbook = (string?)null;
        var ticket = RenderId("ticket", _ticket!, alert, groups, out error);
        if (ticket is null) return null;
        if (_runbook is not null && (runbook = RenderId("runbook", _runbook, alert, groups, out error)) is null) return null;
        runbook = RunbookIds.Normalize(runbook);
        var profile = ResolveEnvironmentProfile(alert, groups, out error);
        if (error is not null) return null;
        var inputs = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (name, input) in _inputs)
        {
            if (input.Render(alert, groups, out error) is { } json) inputs[name] = json;
            else return FailWithError($"input {name}: {error}", out error);
        }

        return new(ticket, runbook, profile, inputs.ToImmutable());
    }

    /// <summary>Returns the environment profile that the rule selects for the alert, or null if it selects none.</summary>
    internal EnvironmentProfile? ResolveEnvironmentProfile(JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? error)
    {
        error = null;
        if (_profile is null) return null;
        if (_profile.Render(alert, groups, out error) is { } text && Profiles.TryGetValue(text, out var profile))
            return profile;
        error = "environment_profile: " + (error ?? "the rule's template does not produce a valid environment profile");
        return null;
    }

    private static AlertRun? FailWithError(string reason, out string? error)
    {
        error = reason;
        return null;
    }

    private static string? RenderId(
        string member, HookTemplate template, JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? error)
    {
        var text = template.Render(alert, groups, out error);
        if (text is not null && (text.Length is 0 or > MaxIdLength || text.Any(char.IsControl) || text != text.Trim()))
            error = $"the rule's template must produce 1 to {MaxIdLength} characters, with no control characters and no leading or trailing spaces";
        if (error is null) return text;
        error = $"{member}: {error}";
        return null;
    }

    private HookTemplate? ParseTemplate(string member, string? text, IReadOnlySet<string> groups)
    {
        if (text is null) return null;
        var template = HookTemplate.Parse(text, groups, out var error);
        if (error is not null) Errors.Add((member, error));
        return template;
    }
}
