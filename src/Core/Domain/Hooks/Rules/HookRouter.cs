using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Hooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Hooks.Rules;

/// <summary>
/// Applies a hook's rules to alerts. The first matching rule wins, and later matches are listed in the delivery record. If matching rules
/// select different environment profiles, no session starts, because an approver might not notice the wrong environment.
/// </summary>
public sealed class HookRouter
{
    public const int MaxRules = 50;

    private readonly ImmutableArray<HookRuleTest> _rules;

    /// <summary>Creates a router from rules that have been validated with <see cref="Problems"/>.</summary>
    public HookRouter(ImmutableArray<HookRule> rules) => _rules = [.. rules.Select(r => new HookRuleTest(r))];

    /// <summary>Returns the validation errors of the rules by field.</summary>
    public static IEnumerable<(string Field, string Message)> Problems(ImmutableArray<HookRule> rules)
    {
        if (rules.Length is 0 or > MaxRules) return [("rules", $"must have 1 to {MaxRules} rules")];
        var twice = rules.GroupBy(r => r.Name, StringComparer.Ordinal).Where(g => g.Count() > 1)
            .Select(g => ("rules", $"two rules have the name '{g.Key}'"));
        return [.. rules.SelectMany((rule, i) => new HookRuleTest(rule).Problems.Select(p => ($"rules[{i}].{p.Member}", p.Message))), .. twice];
    }

    /// <summary>Explains for each rule why it does or does not match the alert.</summary>
    /// <param name="mask">Removes secrets from a value.</param>
    public ImmutableArray<RuleTrial> Explain(Alert alert, Func<string, string> mask) => [.. _rules.Select(r => r.Explain(alert.Document, mask))];

    /// <summary>Finds the first matching rule and builds the session request for the alert.</summary>
    /// <param name="summary">The alert's summary with secrets removed.</param>
    public RoutedAlert Route(Alert alert, string summary)
    {
        var routed = new RoutedAlert
        {
            Fingerprint = alert.Fingerprint,
            StartsAt = alert.StartsAt,
            Status = alert.Status,
            Summary = summary,
            At = alert.At,
        };
        var fitting = _rules.Select(r => (Rule: r, Groups: r.Match(alert.Document))).Where(r => r.Groups is not null).ToList();
        if (fitting.Count == 0) return routed with { Problem = AlertOutcome.NoRule };
        var (rule, groups) = fitting[0];
        var later = fitting.Skip(1).Select(f => f.Rule.Rule.Name);
        routed = routed with { Rule = rule.Rule.Name, AlsoFits = [.. later], OnResolved = rule.Rule.OnResolved };
        var run = rule.RunOf(alert.Document, groups!, out var problem);
        if (run is null) return routed with { Problem = AlertOutcome.Unmapped, Detail = problem };
        foreach (var (other, found) in fitting.Skip(1))
        {
            if (run.EnvironmentProfile is not { } own || other.ProfileOf(alert.Document, found!, out _) is not { } profile) continue;
            if (profile == own) continue;
            var detail = $"conflicting environment profiles: rule {rule.Rule.Name} selects {own.WireName()}, but rule "
                + $"{other.Rule.Name} selects {profile.WireName()}";
            return routed with { Problem = AlertOutcome.Contradiction, Detail = detail };
        }

        return routed with { Run = run };
    }
}
