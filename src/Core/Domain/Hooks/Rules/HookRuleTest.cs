using System.Collections.Frozen;
using System.Text.Json.Nodes;
using Cavra.Actors.Hooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>A compiled hook rule that can be evaluated against many alerts.</summary>
internal sealed class HookRuleTest
{
    private const int MaxName = 64;
    private const int MaxConditions = 20;
    private const int MaxInputs = 64;

    /// <summary>The maximum length of a ticket or runbook ID. User requests have the same limit.</summary>
    private const int MaxId = 200;

    private static readonly FrozenDictionary<string, EnvironmentProfile> Profiles =
        Enum.GetValues<EnvironmentProfile>().ToFrozenDictionary(p => p.WireName());
    private readonly ImmutableArray<HookConditionTest> _when;
    private readonly HookTemplate? _ticket, _runbook, _profile;
    private readonly ImmutableSortedDictionary<string, HookInput> _inputs;

    internal HookRuleTest(HookRule rule)
    {
        Rule = rule;
        var when = ImmutableArray.CreateBuilder<HookConditionTest>();
        for (var i = 0; i < rule.When.Length; i++)
        {
            if (HookConditionTest.Parse(rule.When[i], out var problem) is { } test) when.Add(test);
            else Problems.Add(($"when[{i}].{problem.Member}", problem.Message));
        }

        _when = when.ToImmutable();
        var groups = _when.SelectMany(w => w.Groups).ToFrozenSet(StringComparer.Ordinal);
        _ticket = Template("ticket", rule.Ticket, groups);
        _runbook = Template("runbook", rule.Runbook, groups);
        _profile = Template("environment_profile", rule.EnvironmentProfile, groups);
        _inputs = rule.Inputs.ToImmutableSortedDictionary(i => i.Key, i => new HookInput(i.Value, text => Template("inputs." + i.Key, text, groups)));
        if (rule.Name.Length is 0 or > MaxName || rule.Name.Any(char.IsControl)) Problems.Add(("name", $"must have 1 to {MaxName} characters"));
        if (rule.When.Length > MaxConditions) Problems.Add(("when", $"must have at most {MaxConditions} conditions"));
        if (rule.Inputs.Count > MaxInputs) Problems.Add(("inputs", $"must have at most {MaxInputs} entries"));
        if (string.IsNullOrWhiteSpace(rule.Ticket)) Problems.Add(("ticket", "must not be empty"));
        if (rule.EnvironmentProfile is { } profile && !profile.Contains("{{", StringComparison.Ordinal) && !Profiles.ContainsKey(profile))
        {
            var names = string.Join(", ", Profiles.Keys.Order(StringComparer.Ordinal));
            Problems.Add(("environment_profile", $"must be one of {names}, or a template"));
        }
    }

    internal HookRule Rule { get; }

    /// <summary>The rule's validation errors by field. Do not evaluate a rule that has errors.</summary>
    internal List<(string Member, string Message)> Problems { get; } = [];

    /// <summary>Returns the named captures of the rule's patterns, or null if the rule does not match.</summary>
    internal IReadOnlyDictionary<string, string>? Match(JsonObject alert)
    {
        var groups = new Dictionary<string, string>(StringComparer.Ordinal);
        return _when.All(w => w.Holds(alert, groups)) ? groups : null;
    }

    /// <summary>Returns whether the rule matches and, if not, the first failing condition and the alert's value.</summary>
    internal RuleTrial Explain(JsonObject alert, Func<string, string> mask)
    {
        var groups = new Dictionary<string, string>(StringComparer.Ordinal);
        return _when.FirstOrDefault(w => !w.Holds(alert, groups)) is { } failed ? failed.Explain(Rule.Name, alert, mask) : new(Rule.Name, true);
    }

    /// <summary>
    /// Builds the session request for an alert and validates it like a user's request. On failure, returns null and sets
    /// <paramref name="problem"/>.
    /// </summary>
    internal AlertRun? RunOf(JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? problem)
    {
        var runbook = (string?)null;
        if (Id("ticket", _ticket!, alert, groups, out problem) is not { } ticket) return null;
        if (_runbook is not null && (runbook = Id("runbook", _runbook, alert, groups, out problem)) is null) return null;
        var profile = ProfileOf(alert, groups, out problem);
        if (problem is not null) return null;
        var inputs = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (name, input) in _inputs)
        {
            if (input.Render(alert, groups, out problem) is { } json) inputs[name] = json;
            else return Without($"input {name}: {problem}", out problem);
        }

        return new(ticket, runbook, profile, inputs.ToImmutable());
    }

    /// <summary>Returns the environment profile that the rule selects for the alert, or null if it selects none.</summary>
    internal EnvironmentProfile? ProfileOf(JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? problem)
    {
        problem = null;
        if (_profile is null) return null;
        if (_profile.Render(alert, groups, out problem) is { } text && Profiles.TryGetValue(text, out var profile)) return profile;
        problem = "environment_profile: " + (problem ?? "the rule's template does not produce a valid environment profile");
        return null;
    }

    private static AlertRun? Without(string reason, out string? problem)
    {
        problem = reason;
        return null;
    }

    private static string? Id(string member, HookTemplate template, JsonObject alert, IReadOnlyDictionary<string, string> groups, out string? problem)
    {
        var text = template.Render(alert, groups, out problem);
        if (text is not null && (text.Length is 0 or > MaxId || text.Any(char.IsControl) || text != text.Trim()))
            problem = $"the rule's template must produce 1 to {MaxId} characters, with no control characters and no leading or trailing spaces";
        if (problem is null) return text;
        problem = $"{member}: {problem}";
        return null;
    }

    private HookTemplate? Template(string member, string? text, IReadOnlySet<string> groups)
    {
        if (text is null) return null;
        var template = HookTemplate.Parse(text, groups, out var problem);
        if (problem is not null) Problems.Add((member, problem));
        return template;
    }
}
