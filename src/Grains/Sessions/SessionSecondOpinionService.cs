using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Consults the external policy evaluator again once the values from earlier steps are known, because at planning time it saw only
/// placeholders. This happens before any approval is requested.
/// </summary>
internal sealed class SessionSecondOpinionService(StoredSession stored, IExternalPolicyEngine secondEvaluator)
{
    /// <summary>Evaluates the step that is waiting for a second opinion. Returns true if the result was committed to the session.</summary>
    public async ValueTask<bool> EvaluatePendingStepAsync(Session session)
    {
        var progress = session.Steps.FirstOrDefault(s => s is { AwaitsOpinion: true, IsAhead: true });
        if (progress is null) return false;
        var opinion = !secondEvaluator.IsConfigured
            ? null
            : await GetStrictestDecisionAsync(secondEvaluator, session, session.Plan.Steps[progress.Number - 1]);
        var input = new SessionInput.ExternalPolicyEvaluated(progress.Number, progress.Attempt, opinion);
        var context = stored.CreateDecisionContext("system");
        context = await stored.TryAddGrantsAsync(context) ?? context;
        return await stored.TryCommitDecisionAsync(SessionMachine.HandleInput(session, input, context));
    }

    /// <summary>
    /// Returns the strictest decision for the step's command and rollback across all hosts. A rollback that needs approval is denied,
    /// because no one could approve it later.
    /// </summary>
    private async Task<PolicyDecision> GetStrictestDecisionAsync(IExternalPolicyEngine evaluator, Session session, PlannedStep step)
    {
        var profile = session.Plan.EnvironmentProfile;
        var variants = PerHostOutputResolver.GetDistinctCommandVariants(step).ToList();
        var commands = variants.Select(s => PolicyQuestion.ForStep(s, profile)).ToList();
        var rollbacks = variants.Select(s => PolicyQuestion.ForRollback(s, profile)).OfType<PolicyQuestion>();
        var policy = stored.CreateDecisionContext("system").Policy;
        var decisions = await evaluator.EvaluateAsync(
            [.. commands.Concat(rollbacks).Select(q => q with { ToolDeclarations = policy })], CancellationToken.None);
        return decisions.Where((d, i) => i < commands.Count || d.Verdict == Verdict.Deny || d.TwoKey)
            .MaxBy(DecisionStrictnessComparer.GetStrictnessLevel)!;
    }
}
