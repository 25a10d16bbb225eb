using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.HostChanges.Probes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Requires approval for a preview that switches users, unless the policy or the requester's read grant allows it.</summary>
internal static class PrivilegedPreviewRule
{
    public static readonly RuleHit Approval = new(
        "preview.privileged", "The preview lists files or processes as another user, and the policy lacks `privileged_previews: automatic`.");

    public static bool NeedsApproval(PlannedStep step, PolicyData policy) =>
        step is { IsDryRun: true, HostChange.Probe.IsPrivileged: true } && !policy.Settings.CanPreviewWithPrivileges;

    public static PolicyDecision ApplyToDecision(PolicyDecision decision, PlannedStep step, CompileRequest request)
    {
        if (decision.Verdict == Verdict.Deny || !NeedsApproval(step, request.Policy))
            return decision;
        if (FindGrant(step, request) is { } grant)
            return decision with { Rules = decision.Rules.Add(new("preview.granted", $"The preview switches users under {grant.Describe()}.")) };
        var others = decision.Rules.Where(rule => decision.Verdict != Verdict.Allow && rule.Id != RuleHit.ReviewedPreviewRuleId);
        return decision with { Verdict = Verdict.RequireApproval, Reason = Approval.Reason, Rules = [Approval, .. others] };
    }

    private static Grant? FindGrant(PlannedStep step, CompileRequest request)
    {
        var probe = step.HostChange!.Probe!;
        var accounts = ProbeAnalyzer.Analyze(probe.Command).Calls.Select(call => call.Site.Account).Append(probe.Become).OfType<string>().ToList();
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
