using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Submits an ad hoc change without a rollback as irreversible, under <c>changes_without_rollback: one_approval</c>. It then needs the same
/// approvals as if its author had declined the rollback.
/// </summary>
internal static class IrreversibleCommandRule
{
    /// <param name="step">A step that lacks a mandatory rollback.</param>
    public static bool Applies(PlannedStep step, CompileRequest request)
    {
        if (!request.IsAdHoc || !request.Policy.GetApprovalSettings(request.Profile).CanApproveIrreversibleAlone)
            return false;
        if (ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, request.Profile, request.Policy) && !IsDestructiveByRule(step, request))
            return false;
        if (ChangeKindRegistry.FindForStep(step) is not { } kind)
            return true;
        return !kind.IsMistyped(step) && (request.IsReadOnly || !kind.CanInferRollback(step, request));
    }

    private static bool IsDestructiveByRule(PlannedStep step, CompileRequest request)
    {
        var question = PolicyQuestion.ForStep(step, request.Profile);
        var facts = question.AnalyzeCommand(request.Policy);
        return request.Policy.Rules.Any(rule => rule.Effect == RuleEffect.TwoKeys && CommandRuleMatcher.FindMatch(rule, question, facts) is not null);
    }
}
