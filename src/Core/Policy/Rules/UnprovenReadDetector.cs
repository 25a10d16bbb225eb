using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Finds commands that an allow list entry with <c>reads: true</c> accepts as written but that are not proven read-only. These commands can
/// still run with manual approval. The check affects the gate rather than the verdict, so that workers still accept stored plans.
/// </summary>
internal static class UnprovenReadDetector
{
    /// <summary>The rule ID of a gate that requires approval for an unproven read.</summary>
    public const string RuleId = "gate.unproven-read";

    private const string PodReason = "it runs in a pod, where it can print secrets and Cavra cannot prevent changes";

    /// <summary>Returns the reason why the step or its rollback needs manual approval, or null if neither does.</summary>
    public static RuleHit? FindBlockingRule(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        !EnvironmentProfileCatalog.GetRules(profile).AllowListOnly ? null
        : FindUnprovenReason(PolicyQuestion.ForStep(step, profile), data) is { } reason ? CreateRuleHit($"Step {step.Number}", reason)
        : PolicyQuestion.ForRollback(step, profile) is { } rollback && FindUnprovenReason(rollback, data) is { } rollbackReason
            ? CreateRuleHit($"The rollback of step {step.Number}", rollbackReason)
        : null;

    /// <summary>Explains why a step that looks like a read is not proven to be one. Returns null for other steps.</summary>
    public static RuleHit? ExplainUnprovenRead(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, profile, data) && PolicyQuestion.ForStep(step, profile) is var question
        && ReadOnlyCommandVerifier.VerifyCommand(question.Command, question.Credentials, data.Tools).FailureReason is { } reason
        && !question.RunsAsAnotherUser
            ? CreateRuleHit($"Step {step.Number}", question.AnalyzeCommand(data).Commands.Any(c => c.StartsPodRead) ? PodReason : reason)
            : null;

    private static RuleHit CreateRuleHit(string subject, string reason) => new(RuleId, $"{subject} is not proven to be read-only: {reason}.");

    private static string? FindUnprovenReason(PolicyQuestion question, PolicyData data)
    {
        var readCommands = question.AnalyzeCommand(data).Commands
            .Where(c => c is { AppearsReadOnly: true, IsFunction: false, IsVariant: false }).ToList();
        var readOnlyPrograms = readCommands.Where(c => IsLimitedToReads(c, question, data)).Select(c => c.Program)
            .Distinct(StringComparer.Ordinal).ToList();
        if (readOnlyPrograms.Count == 0)
            return null;
        // Only these programs must be proven. The rest of the script may make changes that other entries allow.
        var proof = ReadOnlyCommandVerifier.VerifyCommand(question.Command, question.Credentials, data.Tools);
        return readOnlyPrograms.Exists(program => proof.Programs.Count(p => p == program) < readCommands.Count(c => c.Program == program))
            ? proof.FailureReason ?? "it starts a program indirectly"
            : null;
    }

    private static bool IsLimitedToReads(AnalyzedCommand command, PolicyQuestion question, PolicyData data) =>
        data.AllowList.Where(entry => CommandRuleMatcher.IsAllowedByEntry(data, entry, question, command)).ToList() is { Count: > 0 } entries
        && entries.TrueForAll(entry => entry.IsReadOnly);
}
