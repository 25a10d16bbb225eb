using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>The parts of a policy that determine who must approve a step.</summary>
/// <param name="Profiles">The settings of each environment profile.</param>
/// <param name="Rules">The command rules, which deny a command or require approval for it.</param>
/// <param name="Requirements">The requirements, which add approvers or deny a change under a condition.</param>
/// <param name="Emergencies">The changes that on-call engineers can make without approval.</param>
/// <param name="HighBlastRadiusHosts">The number of changed hosts at which a run needs two approvals, or null if there is no limit.</param>
public sealed record PolicySummary(
    ImmutableArray<ProfileSummary> Profiles,
    ImmutableArray<RuleSummary> Rules,
    ImmutableArray<RequirementSummary> Requirements,
    ImmutableArray<EmergencySummary> Emergencies,
    int? HighBlastRadiusHosts)
{
    public static PolicySummary FromPolicy(PolicyData policy) => new(
        [.. EnvironmentProfileCatalog.All.OrderBy(p => p.Environment).ThenByDescending(p => p.Name, StringComparer.Ordinal)
            .Select(p => SummarizeProfile(policy, p))],
        [.. policy.Rules.Select(r => new RuleSummary(
            r.Id, r.Effect switch { RuleEffect.Deny => "deny", RuleEffect.TwoKeys => "two_keys", _ => "approval" }, r.Reason, r.Programs,
            r.Profiles, r.IsFromPreset ? policy.PresetLine : r.Line))],
        [.. policy.Requirements.Select(r => new RequirementSummary(r.Id, r.When.Text, r.Zone.Id, r.Approval?.Text, r.Reason, r.Line))],
        [.. policy.Emergencies.Select(e => new EmergencySummary(e.Id, e.OnCallSchedule, e.When.Text, e.MaxHosts, e.Line))],
        policy.BlastThresholds?.High);

    private static ProfileSummary SummarizeProfile(PolicyData policy, ProfileRules rules) => new(
        rules.Profile, rules.Environment,
        rules.AllowListOnly && !policy.GetApprovalSettings(rules.Profile).CanApproveUnknownPrograms, rules.RollbackMandatory,
        rules.Environment == TargetEnvironment.Prod && !policy.ShouldAutoApproveReads(rules.Profile),
        policy.BlastThresholds is { } thresholds && (thresholds.Profiles.IsEmpty || thresholds.Profiles.Contains(rules.Profile)),
        !rules.AllowListOnly || policy.GetApprovalSettings(rules.Profile).CanApproveUnknownPrograms
            || policy.AllowList.Any(entry => entry.StepShell && (entry.Profiles.IsEmpty || entry.Profiles.Contains(rules.Profile))),
        policy.GetApprovalSettings(rules.Profile).ShouldApproveOnce,
        rules.RollbackMandatory && !policy.GetApprovalSettings(rules.Profile).CanApproveIrreversibleAlone);
}

/// <summary>The settings of an environment profile.</summary>
/// <param name="Profile">The profile.</param>
/// <param name="Environment">The profile's environment.</param>
/// <param name="AllowListOnly">Whether only programs on the allow-list can run.</param>
/// <param name="RollbackRequired">Whether a step that makes a change must have a rollback.</param>
/// <param name="ReadsNeedApproval">Whether read-only steps need approval.</param>
/// <param name="CountsHosts">Whether the number of changed hosts raises the blast radius.</param>
/// <param name="ScriptsAllowed">Whether a step can be a shell script.</param>
/// <param name="ApprovesOnce">Whether one approval covers a whole run by default.</param>
/// <param name="IrreversibleNeedsTwo">Whether every change without a rollback needs two approvals.</param>
public sealed record ProfileSummary(
    EnvironmentProfile Profile, TargetEnvironment Environment, bool AllowListOnly, bool RollbackRequired, bool ReadsNeedApproval, bool CountsHosts,
    bool ScriptsAllowed, bool ApprovesOnce, bool IrreversibleNeedsTwo);

/// <summary>A command rule.</summary>
/// <param name="Id">The rule's ID.</param>
/// <param name="Effect"><c>deny</c>, <c>two_keys</c> (two approvals) or <c>approval</c>.</param>
/// <param name="Reason">The rule's explanation.</param>
/// <param name="Programs">The programs that the rule applies to. Empty if it matches commands in another way.</param>
/// <param name="Profiles">The profiles that the rule applies to. Empty for all profiles.</param>
/// <param name="Line">The rule's line in the policy, or the line that names the preset which supplies the rule.</param>
public sealed record RuleSummary(
    string Id, string Effect, string Reason, ImmutableArray<string> Programs, ImmutableArray<EnvironmentProfile> Profiles, int Line);

/// <summary>A requirement.</summary>
/// <param name="Id">The requirement's ID.</param>
/// <param name="When">The condition under which it applies.</param>
/// <param name="Zone">The time zone in which the condition is evaluated.</param>
/// <param name="Approval">The additional approvers, or null if the change is denied.</param>
/// <param name="Reason">The requirement's explanation.</param>
/// <param name="Line">The requirement's line in the policy.</param>
public sealed record RequirementSummary(string Id, string When, string Zone, string? Approval, string? Reason, int Line);

/// <summary>An emergency rule.</summary>
/// <param name="Id">The rule's ID.</param>
/// <param name="OnCall">The schedule whose on-call engineer can use the rule.</param>
/// <param name="When">The condition that every change must meet.</param>
/// <param name="Hosts">The maximum number of hosts that the run can change.</param>
/// <param name="Line">The rule's line in the policy.</param>
public sealed record EmergencySummary(string Id, string OnCall, string When, int Hosts, int Line);
