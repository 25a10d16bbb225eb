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

    private readonly ImmutableArray<HookRuleEvaluator> _rules;

    /// <summary>Creates a router from rules that have been validated with <see cref="GetValidationErrors"/>.</summary>
    public HookRouter(ImmutableArray<HookRule> rules) => _rules = [.. rules.Select(r => new HookRuleEvaluator(r, isStored: true))];

    /// <summary>Returns the validation errors of the rules by field.</summary>
    public static IEnumerable<(string Field, string Message)> GetValidationErrors(ImmutableArray<HookRule> rules)
    {
        if (rules.Length is 0 or > MaxRules) return [("rules", $"must have 1 to {MaxRules} rules")];
        var duplicates = rules.GroupBy(r => r.Name, StringComparer.Ordinal).Where(g => g.Count() > 1)
            .Select(g => ("rules", $"two rules have the name '{g.Key}'"));
        var errors = rules.SelectMany(
            (rule, i) => new HookRuleEvaluator(rule, isStored: false).Errors.Select(p => ($"rules[{i}].{p.Member}", p.Message)));
        return [.. errors, .. duplicates];
    }

    /// <summary>Explains for each rule why it does or does not match the alert.</summary>
    /// <param name="redact">Removes secrets from a value.</param>
    public ImmutableArray<RuleTrial> ExplainMatches(Alert alert, Func<string, string> redact) =>
        [.. _rules.Select(r => r.ExplainMatch(alert.Document, redact))];

    /// <summary>Finds the first matching rule and builds the session request for the alert.</summary>
    /// <param name="summary">The alert's summary with secrets removed.</param>
    public RoutedAlert RouteAlert(Alert alert, string summary)
    {
        var routed = new RoutedAlert
        {
            Fingerprint = alert.Fingerprint,
            StartsAt = alert.StartsAt,
            Status = alert.Status,
            Summary = summary,
            At = alert.OccurredAt,
        };
        var matches = _rules.Select(r => (Rule: r, Groups: r.MatchAlert(alert.Document))).Where(r => r.Groups is not null).ToList();
        if (matches.Count == 0) return routed with { Problem = AlertOutcome.NoRule };
        var (rule, groups) = matches[0];
        var otherRuleNames = matches.Skip(1).Select(f => f.Rule.Rule.Name);
        routed = routed with { Rule = rule.Rule.Name, AlsoFits = [.. otherRuleNames], OnResolved = rule.Rule.OnResolved };
        var request = rule.BuildSessionRequest(alert.Document, groups!, out var error);
        if (request is null) return routed with { Problem = AlertOutcome.Unmapped, Detail = error };
        foreach (var (other, otherGroups) in matches.Skip(1))
        {
            if (request.EnvironmentProfile is not { } selectedProfile
                || other.ResolveEnvironmentProfile(alert.Document, otherGroups!, out _) is not { } profile)
                continue;
            if (profile == selectedProfile) continue;
            var detail = $"conflicting environment profiles: rule {rule.Rule.Name} selects {selectedProfile.ToWireName()}, but rule "
                + $"{other.Rule.Name} selects {profile.ToWireName()}";
            return routed with { Problem = AlertOutcome.Contradiction, Detail = detail };
        }

        return routed with { Run = request };
    }
}
