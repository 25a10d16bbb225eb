using Cavra.Actors.Hosts.Pipelines;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Decisions;

/// <summary>Adds the blast radius, the policy decision and the quorum to each planned step.</summary>
internal sealed class StepDecider(
    CompileRequest request,
    IReadOnlySet<int> readOnlySteps,
    int changedHostCount,
    IReadOnlyDictionary<int, RuleHit> denials,
    UnsafeRollbackRule unsafeRollbacks)
{
    /// <summary>Whether the approvers required for any step are too many to combine into one quorum.</summary>
    public bool HasTooManyQuorums { get; private set; }

    public PlannedStep Decide(PlannedStep planned, RunbookStep step)
    {
        planned = planned with { BlastRadius = ComputeBlastRadius(planned, step) };
        var builtInDecision = PolicyEvaluator.Evaluate(PolicyQuestion.ForStep(planned, request.Profile), request.Policy, request.Folders);
        var decision = builtInDecision;
        var rollbackQuestion = PolicyQuestion.ForRollback(planned, request.Profile);
        var rollbackDecision = rollbackQuestion is null ? null : PolicyEvaluator.Evaluate(rollbackQuestion, request.Policy, request.Folders);
        if (request.ExternalDecisions is { } externalDecisions)
        {
            decision = externalDecisions.ApplyToDecision(decision, planned.Number, isRollback: false);
            rollbackDecision = rollbackDecision is null
                ? null
                : externalDecisions.ApplyToDecision(rollbackDecision, planned.Number, isRollback: true);
        }

        decision = request.Requirements?.ApplyToDecision(decision, planned.Number) ?? decision;
        decision = ReviewedPreviewRule.ApplyToDecision(request, planned, step, builtInDecision, decision);
        decision = PrivilegedPreviewRule.ApplyToDecision(decision, planned, request);
        var destructive = planned.Destructive || MatchesDestructiveRule(decision);
        var approveRollback = rollbackDecision is { TwoKey: true }
            || (rollbackDecision is { Verdict: Verdict.RequireApproval } && DecisionStrictnessComparer.IsUnknownOrSensitive(rollbackDecision))
            || (rollbackDecision is { Verdict: Verdict.RequireApproval } && decision.Verdict == Verdict.Allow && rollbackQuestion!.RunsAsAnotherUser);
        if (rollbackDecision is not null && approveRollback && decision.Verdict != Verdict.Deny)
            decision = MergeRollbackDecision(decision, rollbackDecision);
        decision = unsafeRollbacks.ApplyToDecision(decision, planned.Number);
        var quorum = CombineQuorums(planned.Number, step);
        return planned with
        {
            Destructive = destructive,
            ChecksPipelines = HasPipelineInChange(planned),
            IsProvenReadOnly = planned.IsProvenReadOnly || HasNoEffect(planned, request),
            EnforceReadOnly = planned.EnforceReadOnly
                || (planned is { IsProvenReadOnly: true, Cluster: not { IsPrivilegedRead: true } }
                    && ReadOnlyStepEnforcer.HasAnythingToRestrict(planned)),
            Decision = HideShellValues(planned, AddDenial(decision, planned.Number)),
            RollbackDecision = planned.Rollback is { Automatic: true }
                ? AutomaticRollbackRule.Evaluate(planned, TargetKinds.Get<IUndoRules>(step), request)
                : rollbackDecision is null ? null
                : HideShellValues(planned, rollbackDecision),
            MaxRetries = StepFailureRules.GetMaxRetries(step, planned.Phase, destructive),
            Quorum = (decision.TwoKey ? quorum?.WithTwoKeys() ?? QuorumExpression.TwoKeys : quorum ?? QuorumExpression.OneApprover).Text,
        };
    }

    /// <summary>Returns whether the step changes nothing, as whichever user, even if it inspects nothing either.</summary>
    public static bool HasNoEffect(PlannedStep step, CompileRequest request) =>
        step is { Rollback: null, Ask: null } && ReadOnlyStepAnalyzer.HasNoSideEffects(step with { Become = null }, request.Profile, request.Policy);

    /// <summary>A read keeps the result of its pipeline's last command.</summary>
    private bool HasPipelineInChange(PlannedStep step)
    {
        if (step.Rollback is { } rollback && PipelineCheckScript.AppliesTo(rollback.Command))
            return true;
        return step is { Phase: StepPhase.Main, IsProvenReadOnly: false }
            && PipelineCheckScript.AppliesTo(step.Command)
            && !ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, request.Profile, request.Policy)
            && !ReadOnlyStepAnalyzer.AppearsReadOnly(step.Command, request.Policy, isOnHosts: !step.Hosts.IsDefaultOrEmpty);
    }

    private PolicyDecision AddDenial(PolicyDecision decision, int number)
    {
        if (decision.Verdict == Verdict.Deny || !denials.TryGetValue(number, out var hit))
            return decision;
        return decision with { Verdict = Verdict.Deny, Rules = [hit], Reason = hit.Reason, TwoKey = false };
    }

    /// <summary>Policy rules can quote a value from a notebook's earlier blocks, but their reasons are stored unencrypted.</summary>
    private static PolicyDecision HideShellValues(PlannedStep planned, PolicyDecision decision) =>
        planned.Terminal is not { Scope: not null } terminal ? decision : decision with
        {
            Reason = ShellStateFormatter.HideValues(terminal, decision.Reason),
            Rules = [.. decision.Rules.Select(rule => rule with { Reason = ShellStateFormatter.HideValues(terminal, rule.Reason) })],
        };

    /// <summary>Combines the step's own quorum with the quorums that requirements demand.</summary>
    private QuorumExpression? CombineQuorums(int number, RunbookStep step)
    {
        var requiredQuorums = request.Requirements?.GetRequiredQuorums(number) ?? [];
        var stepQuorum = step.Quorum is { } text ? QuorumExpression.Parse(text) : null;
        var combined = QuorumExpression.CombineQuorums([.. requiredQuorums.Prepend(stepQuorum).OfType<QuorumExpression>()], out var isTooLarge);
        HasTooManyQuorums |= isTooLarge;
        return combined;
    }

    /// <summary>
    /// A rollback that needs two approvals, runs as another user, or is unknown or sensitive is approved together with its step, because no
    /// approver may be available when the step fails.
    /// </summary>
    private static PolicyDecision MergeRollbackDecision(PolicyDecision decision, PolicyDecision rollbackDecision)
    {
        var rules = rollbackDecision.Rules.Select(r => r with { Reason = "Its rollback: " + r.Reason });
        return decision with
        {
            Verdict = Verdict.RequireApproval,
            TwoKey = decision.TwoKey || rollbackDecision.TwoKey,
            Rules = decision.Verdict == Verdict.Allow ? [.. rules] : [.. decision.Rules, .. rules],
            Reason = decision.Verdict == Verdict.Allow ? "Its rollback: " + rollbackDecision.Reason : decision.Reason,
        };
    }

    private bool MatchesDestructiveRule(PolicyDecision decision) =>
        decision.Rules.Any(hit => request.Policy.Rules.Any(r => r.Id == hit.Id && r.Effect == RuleEffect.TwoKeys));

    /// <summary>
    /// Returns the higher of the declared blast radius and the one that policy computes. Policy considers all hosts that the run changes
    /// across its steps, and commands that affect more than their own hosts. Read-only steps keep the declared value.
    /// </summary>
    private BlastRadius ComputeBlastRadius(PlannedStep planned, RunbookStep step)
    {
        if (request.Policy.BlastThresholds is not { } bounds || readOnlySteps.Contains(planned.Number))
            return planned.BlastRadius;
        var isOnHosts = !planned.Hosts.IsDefaultOrEmpty || step.Wave is not null;
        var commandRadius = bounds.ComputeBlastRadius(isOnHosts ? changedHostCount : 0, PolicyQuestion.ForStep(planned, request.Profile));
        var rollbackRadius = PolicyQuestion.ForRollback(planned, request.Profile) is { } rollback
            && !ReadOnlyStepAnalyzer.IsReadOnly(rollback, request.Policy)
            ? bounds.ComputeBlastRadius(0, rollback)
            : BlastRadius.Low;
        return new[] { planned.BlastRadius, commandRadius, rollbackRadius }.Max();
    }
}
