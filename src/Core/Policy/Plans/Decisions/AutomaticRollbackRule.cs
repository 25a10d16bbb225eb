using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Decisions;

/// <summary>
/// Decides on a step's <c>rollback: auto</c>. It denies commands that evidently cannot be undone, so that the run does not start. The
/// worker enforces the same limits on every change, whatever the command looks like.
/// </summary>
internal static class AutomaticRollbackRule
{
    private const string AllowedRule = "rollback.auto";

    public static PolicyDecision Evaluate(PlannedStep step, IUndoRules rules, CompileRequest request)
    {
        var action = PolicyQuestion.ForStep(step, request.Profile).AnalyzeCommand(request.Policy).Commands
            .Select(rules.FindIrreversibleAction).FirstOrDefault(found => found is not null);
        var hit = action is null
            ? new RuleHit(AllowedRule, $"Allowed: the rollback restores only the {rules.ObjectsName} that the step changed.")
            : new RuleHit(AutomaticRollback.IrreversibleRuleId,
                $"'rollback: auto' cannot undo '{action}'. Write a rollback command instead, or set 'irreversible: true'.");
        var verdict = action is null ? Verdict.Allow : Verdict.Deny;
        return new() { Verdict = verdict, Rules = [hit], Reason = hit.Reason, Revision = request.Policy.DecisionRevision };
    }
}
