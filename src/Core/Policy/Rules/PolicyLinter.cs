using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Finds parts of a policy that are valid but probably unintended.</summary>
public static class PolicyLinter
{
    /// <summary>Finds entries that never take effect because a stricter entry contradicts them.</summary>
    public static ImmutableArray<PolicyDoubt> FindContradictions(PolicyData data) =>
    [
        .. data.Requirements.Where(r => r.Approval is not null).SelectMany(approvalRule => data.Requirements
            .Where(denyRule => denyRule.Approval is null && !denyRule.AllowsBreakGlass && HaveSameCondition(denyRule, approvalRule)
                && (denyRule.AppliesToReadOnlySteps || !approvalRule.AppliesToReadOnlySteps))
            .Select(denies => new PolicyDoubt(
                approvalRule.Line,
                $"Requirement {approvalRule.Id} requires approval by {approvalRule.Approval!.Text}, but {denies.Id} (line {denies.Line}) denies the same changes, so "
                    + "approval is never requested."))),
        // Denying what a preset allows is how a policy tightens the preset, so only the file's own entries are checked.
        .. data.AllowList.Where(entry => !entry.IsFromPreset).SelectMany(entry => data.Rules.Where(rule => IsEntryFullyDenied(rule, entry))
            .Select(rule => new PolicyDoubt(
                entry.Line, $"{string.Join(", ", entry.Programs)} is allowed here, but rule {rule.Id} "
                    + $"({(rule.IsFromPreset ? $"from the {data.Preset} preset" : $"line {rule.Line}")}) denies it. The deny rule takes precedence."))),
        .. data.Rules.Where(rule => !rule.IsFromPreset && data.Rules.Any(other => other.IsFromPreset && other.Id == rule.Id))
            .Select(rule => new PolicyDoubt(
                rule.Line, $"Rule {rule.Id} does not replace the {data.Preset} preset's rule with that ID. Both apply. Choose another ID.")),
    ];

    /// <summary>
    /// Finds quorums that currently cannot be met because a group has no members, or an on-call schedule is missing or unavailable.
    /// </summary>
    /// <param name="people">All potential approvers, or null if the full list is unknown.</param>
    public static ImmutableArray<PolicyDoubt> FindUnsatisfiableQuorums(
        PolicyData data, IReadOnlyCollection<Subject>? people, ImmutableArray<OnCallNow> schedules) =>
    [
        .. data.Requirements.Where(r => r.Approval is not null).SelectMany(r => ListRoles(r.Approval!)
            .Select(role => OnCallRole.GetScheduleName(role) is { } schedule ? FindScheduleProblem(schedule, schedules)
                : people is not null && !people.Any(p => p.Roles.Contains(role)) ? $"No user has the role {role} or belongs to a group with that name."
                : null)
            .OfType<string>().Select(reason => new PolicyDoubt(r.Line, $"Requirement {r.Id}: {reason}"))),
        .. data.Emergencies.Select(e => (e.Line, e.Id, Why: FindScheduleProblem(e.OnCallSchedule, schedules))).Where(e => e.Why is not null)
            .Select(e => new PolicyDoubt(e.Line, $"Emergency {e.Id}: {e.Why}")),
    ];

    private static IEnumerable<string> ListRoles(QuorumExpression quorum) =>
        quorum.Alternatives.SelectMany(a => a).Select(c => c.Role).Distinct(StringComparer.Ordinal);

    private static bool HaveSameCondition(PolicyRequirement first, PolicyRequirement second) =>
        first.When.Text.Trim() == second.When.Text.Trim() && (!first.When.DependsOnTime || first.Zone.Id == second.Zone.Id);

    // True if the rule has no other conditions and denies every program and profile that the entry allows.
    private static bool IsEntryFullyDenied(CommandRule rule, AllowListEntry entry) =>
        rule is { Effect: RuleEffect.Deny, Arguments.IsEmpty: true, ArgumentPrefixes.IsEmpty: true, Options.IsEmpty: true, Sql.IsEmpty: true }
        && rule is { OpaqueTypes.IsEmpty: true, Services.IsEmpty: true, Accounts.IsEmpty: true, Targets.IsEmpty: true, ExceptsReads: false }
        && (rule.Profiles.IsEmpty || (!entry.Profiles.IsEmpty && entry.Profiles.All(rule.Profiles.Contains)))
        && entry.Programs.All(p => rule.Programs.Any(pattern => CommandRuleMatcher.MatchesNamePattern(pattern, p)));

    private static string? FindScheduleProblem(string name, ImmutableArray<OnCallNow> schedules) =>
        schedules.FirstOrDefault(s => s.Schedule == name) switch
        {
            null => $"On-call schedule {name} does not exist.",
            { Problem: { } problem } => $"On-call schedule {name} is currently unavailable ({problem}). The last known version is used.",
            _ => null,
        };
}
