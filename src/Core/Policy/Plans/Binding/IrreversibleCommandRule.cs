using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Binding;

/// <summary>
/// Treats a change without a rollback as irreversible: a command under <c>changes_without_rollback: one_approval</c>, and a runbook's step under
/// <c>runbook_failures: as_written</c>. It then needs the same approvals as if its author had declined the rollback.
/// </summary>
internal static class IrreversibleCommandRule
{
    /// <param name="step">A step that lacks a mandatory rollback.</param>
    public static bool Applies(PlannedStep step, CompileRequest request)
    {
        var isRollbackOptional = request.Intent.Rollback == DefaultRollback.IfPossible;
        var isAccepted = isRollbackOptional ? request.AcceptsMissingRollback : request.FollowsAuthor && step.Ask is null;
        if (!isAccepted)
            return false;
        if (ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, request.Profile, request.Policy) && !IsDestructiveByRule(step, request))
            return false;
        if (SqlStepRules.IsMistyped(step))
            return false;
        if (request.IsReadOnly || !isRollbackOptional)
            return true;
        return TargetKinds.Find<IRollbackInferrer>(step)?.CanInferRollback(step, request) != true;
    }

    private static bool IsDestructiveByRule(PlannedStep step, CompileRequest request)
    {
        var question = PolicyQuestion.ForStep(step, request.Profile);
        var facts = question.AnalyzeCommand(request.Policy);
        return request.Policy.Rules.Any(rule => rule.Effect == RuleEffect.TwoKeys && CommandRuleMatcher.FindMatch(rule, question, facts) is not null);
    }
}
