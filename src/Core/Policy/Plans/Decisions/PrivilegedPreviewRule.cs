using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Plans.Decisions;

/// <summary>Requires approval for a preview that switches users, unless the policy or the requester's read grant allows it.</summary>
public static class PrivilegedPreviewRule
{
    private const string GrantedRuleId = "preview.granted";

    public static readonly RuleHit Approval = new(
        "preview.privileged", "The preview lists files or processes as another user, and the policy lacks `privileged_previews: automatic`.");

    public static bool NeedsApproval(PlannedStep step, PolicyData policy) =>
        step is { IsDryRun: true, HostChange.Probe.IsPrivileged: true } && !policy.Settings.CanPreviewWithPrivileges;

    public static PolicyDecision ApplyToDecision(PolicyDecision decision, PlannedStep step, CompileRequest request)
    {
        if (decision.Verdict == Verdict.Deny || !NeedsApproval(step, request.Policy))
            return decision;
        if (FindGrant(step, ListAccounts(step), request) is { } grant)
            return decision with { Rules = decision.Rules.Add(new(GrantedRuleId, $"The preview switches users under {grant.Describe()}.")) };
        var others = decision.Rules.Where(rule => decision.Verdict != Verdict.Allow && rule.Id != RuleHit.ReviewedPreviewRuleId);
        return decision with { Verdict = Verdict.RequireApproval, Reason = Approval.Reason, Rules = [Approval, .. others] };
    }

    /// <summary>Returns whether an inspection of these commands could switch users, so that the requester's grants are worth reading.</summary>
    public static bool MayNeedGrant(Runbook commands) => commands.Steps.Any(step => !step.Hosts.IsEmpty
        && (step is not { Become: null, Guard: null } || HostChangeSteps.HintsAtPrivileges(step.Command.Argv)));

    public static bool ReliesOnGrant(PlannedStep step) =>
        step is { Inspection.IsGranted: true, Preview: null }
        || (step is { IsDryRun: true, HostChange.Probe: not null } && step.Decision.Rules.Any(rule => rule.Id == GrantedRuleId));

    /// <summary>Returns whether a grant has the hosts and users of a planned preview. The hosts' settings were compared during planning.</summary>
    public static bool IsCovered(PlannedStep step, GrantScope scope)
    {
        var granted = scope.Targets.Where(target => target.Kind == TargetKindNames.Host).Select(target => (target.Name, target.Account)).ToList();
        return scope is { Kind: GrantKind.Reads, Ticket: null or { Command: null } }
            && ListAccounts(step).TrueForAll(user => step.Hosts.All(host => granted.Contains((host.Name, user))));
    }

    private static List<string> ListAccounts(PlannedStep step) =>
        step.Inspection is { IsGranted: true } inspection ? [.. inspection.Accounts] : [.. HostPreviewRules.ListAccounts(step.HostChange!.Probe!)];

    internal static Grant? FindGrant(PlannedStep step, List<string> accounts, CompileRequest request)
    {
        // The settings for switching users are part of a host's digest only if the granted read had `become`.
        var needed = step.Hosts.SelectMany(host => accounts.Select(account => new[]
        {
            ReadGrantPlanner.CreateTarget(request, host, account),
            ReadGrantPlanner.CreateTarget(request, host with { BecomeMethod = default, BecomeCredential = null }, account),
        }));
        var environment = EnvironmentProfileCatalog.GetRules(request.Profile).Environment;
        return request.ReadGrants.FirstOrDefault(
            grant => grant.Scope.Environment == environment && needed.All(forms => forms.Any(grant.Scope.Targets.Contains)));
    }
}
