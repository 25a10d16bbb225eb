using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Kubernetes;

/// <summary>The approvals of typed commands whose effect the worker's proxy limits.</summary>
internal static class KubeApprovalRules
{
    public const string SecretRuleId = "reads.secret";

    private const string DeletionRuleId = "destructive.orchestrators";

    private static readonly RuleHit EndedPods = new("approval.pod-deletion", "Deleting pods needs approval, and cannot be undone.");

    /// <summary>The run asks a second person after all if the deleted pod has no ready replica, and the worker checks that again.</summary>
    public static bool IsWaived(CommandRule rule, PolicyQuestion question, PolicyData data)
    {
        if (rule is not { Id: DeletionRuleId, IsFromPreset: true })
            return false;

        return question.Cluster is { DeletesReplica: true } && data.GetApprovalSettings(question.Profile).CanDeleteReplicaAlone
            && KubeCommandText.FindDeletedPod(question.Command) is not null;
    }

    /// <summary>Adds the rules for reading Secrets, and lowers those for deleting pods.</summary>
    public static void Apply(List<(RuleEffect Effect, RuleHit Rule)> hits, PolicyQuestion question, PolicyData data)
    {
        var settings = data.GetApprovalSettings(question.Profile);
        var profile = EnvironmentProfileCatalog.GetRules(question.Profile);
        if (question.Cluster is { ReadsSecrets: true } && profile.Environment != TargetEnvironment.Dev)
            hits.Add(DecideOnSecretRead(needsTwo: profile.RollbackMandatory && !settings.CanApproveIrreversibleAlone));

        if (question.Cluster is not { DeletesPods: true } || !settings.CanDeleteEndedPodsAlone || !KubeEditFinder.DeletesOnlyPods(question.Command))
            return;

        // The run asks a second person after all if any pod has not ended, and the worker checks each one again.
        if (hits.RemoveAll(hit => hit.Rule.Id == PolicyEvaluator.HighBlastRule || IsShippedDeletionRule(hit.Rule.Id, data)) > 0)
            hits.Add((RuleEffect.Approval, EndedPods));
    }

    /// <summary>The rules about options also match a computed name, which could be one. A policy's own rule can have a shipped ID.</summary>
    private static bool IsShippedDeletionRule(string id, PolicyData data) =>
        (id == DeletionRuleId || id.StartsWith("destructive.kube-", StringComparison.Ordinal))
        && data.Rules.Where(rule => rule.Id == id).All(rule => rule.IsFromPreset);

    /// <summary>Nothing takes back what someone has read, so it needs the approvals of an irreversible step.</summary>
    private static (RuleEffect, RuleHit) DecideOnSecretRead(bool needsTwo) => needsTwo
        ? (RuleEffect.TwoKeys, new(SecretRuleId, "Reading Kubernetes Secrets needs two approvals."))
        : (RuleEffect.Approval, new(SecretRuleId, "Reading Kubernetes Secrets needs approval."));
}
