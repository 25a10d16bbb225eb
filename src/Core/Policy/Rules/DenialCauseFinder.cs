using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Finds the cause of a policy denial that decides how the user can continue.</summary>
internal static class DenialCauseFinder
{
    /// <summary>Returns null if no deny rule, allow-list or requirement denied any of the steps or their rollbacks.</summary>
    public static RefusalCause? Find(List<PlannedStep> denied, EnvironmentProfile profile, PolicyData data)
    {
        var denyRules = data.Rules.Where(rule => rule.Effect == RuleEffect.Deny).Select(rule => rule.Id);
        if (denied.SelectMany(ListRuleIds).Intersect(denyRules, StringComparer.Ordinal).ToImmutableArray() is [_, ..] matched)
            return new(CauseKinds.DenyRule) { Names = matched };
        if (denied.Find(step => ListRuleIds(step).Contains(PolicyEvaluator.AllowListRule)) is not { } unlisted)
            return FindRequirements(denied, data);
        PolicyQuestion?[] questions = [PolicyQuestion.ForStep(unlisted, profile), PolicyQuestion.ForRollback(unlisted, profile)];
        var kinds =
            from question in questions.OfType<PolicyQuestion>()
            from command in PolicyEvaluator.FindUnlistedCommands(question, question.AnalyzeCommand(data), data)
            select Classify(command, question, data);
        var kind = kinds.FirstOrDefault(found => found != CauseKinds.UnlistedProgram, CauseKinds.UnlistedProgram);
        return new(kind) { Profile = EnvironmentProfileCatalog.GetRules(profile).Name };
    }

    /// <summary>Returns a destination without which the command would be allowed, or null.</summary>
    public static string? FindUndeclaredDestination(AnalyzedCommand command, PolicyQuestion question, PolicyData data)
    {
        var host = command.Hosts.FirstOrDefault(host => !question.Network.Contains(host, StringComparer.OrdinalIgnoreCase));
        return data.AllowList.Any(entry => CommandRuleMatcher.IsAllowedIgnoringHosts(data, entry, question, command)) ? host : null;
    }

    private static RefusalCause? FindRequirements(List<PlannedStep> denied, PolicyData data)
    {
        var ruleIds = denied.SelectMany(ListRuleIds).ToHashSet(StringComparer.Ordinal);
        var denials = data.Requirements.Where(requirement => requirement.Approval is null && ruleIds.Contains(requirement.RuleId)).ToList();
        if (denials.Count == 0)
            return null;
        var kind = denials.TrueForAll(requirement => requirement.IsFreeze) ? CauseKinds.Freeze : CauseKinds.Requirement;
        return new(kind) { Names = [.. denials.Select(requirement => requirement.Id)] };
    }

    private static IEnumerable<string> ListRuleIds(PlannedStep step) =>
        step.Decision.Rules.Concat(step.RollbackDecision?.Rules ?? []).Select(hit => hit.Id);

    private static string Classify(AnalyzedCommand command, PolicyQuestion question, PolicyData data)
    {
        if (!question.IsOnHosts && BecomeInvocation.IsSudoOrDoas(command.Program))
            return CauseKinds.SudoOnWorker;
        return FindUndeclaredDestination(command, question, data) is null ? CauseKinds.UnlistedProgram : CauseKinds.UndeclaredDestination;
    }
}
