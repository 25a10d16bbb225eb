using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Network;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>An unknown program without a rollback needs two approvals, and a rollback such as <c>true</c> is no better than none.</summary>
internal static class EmptyRollbackRule
{
    public const string RuleId = "two-key.empty-rollback";

    /// <param name="question">A question about a command with an unknown program.</param>
    public static RuleHit? FindHit(PolicyQuestion question, PolicyData data)
    {
        if (question.RollbackCommand is not { } rollback || !EnvironmentProfileCatalog.GetRules(question.Profile).RollbackMandatory)
            return null;
        if (data.GetApprovalSettings(question.Profile) is { CanApproveIrreversibleAlone: true, CanApproveUnknownChangesAlone: true })
            return null;
        return ChangesNothing(rollback, question.IsOnHosts, data)
            ? new(RuleId, "A step whose rollback changes nothing needs two approvals if Cavra does not know its program.")
            : null;
    }

    public static bool ChangesNothing(StepCommand rollback, bool isOnHosts, PolicyData data)
    {
        var facts = CommandAnalyzer.Analyze(rollback, isOnHosts, tools: data.Tools);
        var commands = facts.Commands.Where(command => !EmbeddedCommandScanner.IsShellWithCode(command.Program, command.Arguments));
        return ReadOnlyStepAnalyzer.LeavesNothingToUndo(facts with { Commands = [.. commands] }, data)
            && ActionRequestFinder.FindAction(rollback, data.Tools) is null;
    }
}
