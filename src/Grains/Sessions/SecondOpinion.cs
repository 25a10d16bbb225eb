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
internal sealed class SecondOpinion(StoredSession stored, IPolicyJudge? judge)
{
    /// <summary>Evaluates the step that is waiting for a second opinion. Returns true if the result was committed to the session.</summary>
    public async ValueTask<bool> Ask(Session session)
    {
        if (session.Steps.FirstOrDefault(s => s is { AwaitsOpinion: true, IsAhead: true }) is not { } progress) return false;
        var opinion = judge is null ? null : await Judged(judge, session, session.Plan.Steps[progress.Number - 1]);
        var input = new SessionInput.OpinionSeen(progress.Number, progress.Attempt, opinion);
        return await stored.Commit(SessionMachine.Decide(session, input, stored.Now("system")));
    }

    /// <summary>
    /// Returns the strictest decision for the step's command and rollback across all hosts. A rollback that needs approval is denied,
    /// because no one could approve it later.
    /// </summary>
    private static async Task<PolicyDecision> Judged(IPolicyJudge judge, Session session, PlannedStep step)
    {
        var profile = session.Plan.EnvironmentProfile;
        var variants = HostData.Variants(step).ToList();
        var commands = variants.Select(s => PolicyQuestion.Of(s, profile)).ToList();
        var rollbacks = variants.Select(s => PolicyQuestion.OfRollback(s, profile)).OfType<PolicyQuestion>();
        var decisions = await judge.Judge([.. commands, .. rollbacks], CancellationToken.None);
        return decisions.Where((d, i) => i < commands.Count || d.Verdict == Verdict.Deny || d.TwoKey).MaxBy(PolicyStrictness.Of)!;
    }
}
