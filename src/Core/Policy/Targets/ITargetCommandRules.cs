using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Policy.Targets;

/// <summary>What a kind of target adds to the policy's view of a command. <see cref="TargetCommandRules"/> finds the rules of a step.</summary>
internal interface ITargetCommandRules
{
    /// <summary>Returns why a command that changes nothing still cannot run as a proven read on this target, or null.</summary>
    string? FindReadObstacle(PolicyQuestion question, CommandAnalysisResult facts);

    /// <summary>Returns whether the command looks like a read. Without a proof, it needs approval but no rollback.</summary>
    bool AppearsToRead(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data);

    /// <summary>Returns whether the program is an ordinary one on this target, although the allow list does not name it.</summary>
    bool IsKnownProgram(AnalyzedCommand command, PolicyData data);

    /// <summary>Returns whether the command's arguments name things in the target, and not files on the worker.</summary>
    bool NamesRemoteObjects(AnalyzedCommand command);

    /// <summary>Returns whether a rule of the policy matches only by a guess that this target's own rules make better.</summary>
    bool IsWaived(CommandRule rule, CommandAnalysisResult facts);

    /// <summary>Returns the target's own two-approver rule if one of the commands deletes something, or null.</summary>
    RuleHit? FindDeletion(CommandAnalysisResult facts, PolicyData data);

    /// <summary>Lists the target's own rules that match the command.</summary>
    IEnumerable<(RuleEffect Effect, RuleHit Rule)> FindHits(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data);
}
