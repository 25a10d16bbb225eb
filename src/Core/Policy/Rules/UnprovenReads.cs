using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Finds commands that an allow list entry with <c>reads: true</c> accepts as written but that are not proven read-only. These commands can
/// still run with manual approval. The check affects the gate rather than the verdict, so that workers still accept stored plans.
/// </summary>
internal static class UnprovenReads
{
    /// <summary>The rule ID of a gate that requires approval for an unproven read.</summary>
    public const string Rule = "gate.unproven-read";

    /// <summary>Returns the reason why the step or its rollback needs manual approval, or null if neither does.</summary>
    public static RuleHit? FindObstacle(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        !EnvironmentProfiles.Of(profile).AllowListOnly ? null
        : FindReason(PolicyQuestion.Of(step, profile), data) is { } reason ? CreateHit($"Step {step.Number}", reason)
        : PolicyQuestion.OfRollback(step, profile) is { } rollback && FindReason(rollback, data) is { } other
            ? CreateHit($"The rollback of step {step.Number}", other)
        : null;

    /// <summary>Explains why a step that looks like a read is not proven to be one. Returns null for other steps.</summary>
    public static RuleHit? Explain(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        ReadingProof.NeedsNoRollback(step, profile, data) && PolicyQuestion.Of(step, profile) is var question
        && ReadOnlyProof.Check(question.Command, question.Credentials).Obstacle is { } reason && !question.IsAsAnother
            ? CreateHit($"Step {step.Number}", reason)
            : null;

    private static RuleHit CreateHit(string subject, string reason) => new(Rule, $"{subject} is not proven to be read-only: {reason}.");

    private static string? FindReason(PolicyQuestion question, PolicyData data)
    {
        var reading = question.AnalyzeCommand().Commands.Where(c => c is { Reads: true, IsFunction: false }).ToList();
        var limited = reading.Where(c => IsLimitedToReads(c, question, data)).Select(c => c.Program).Distinct(StringComparer.Ordinal).ToList();
        if (limited.Count == 0)
            return null;
        // Only these programs must be proven. The rest of the script may make changes that other entries allow.
        var proof = ReadOnlyProof.Check(question.Command, question.Credentials);
        return limited.Exists(program => proof.Programs.Count(p => p == program) < reading.Count(c => c.Program == program))
            ? proof.Obstacle ?? "it starts a program indirectly"
            : null;
    }

    private static bool IsLimitedToReads(FoundCommand command, PolicyQuestion question, PolicyData data) =>
        data.Allow.Where(entry => RuleMatching.Allows(data, entry, question, command)).ToList() is { Count: > 0 } entries
        && entries.TrueForAll(entry => entry.Reads);
}
