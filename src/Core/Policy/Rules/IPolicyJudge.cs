using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// A second judge beside the built-in evaluator. It may only add: of both decisions the stricter one counts, and no answer is a denial.
/// </summary>
public interface IPolicyJudge
{
    /// <summary>How often it gave no usable answer since the process began.</summary>
    long Failures { get; }

    /// <summary>One decision for each question, in their order. Does not throw: what goes wrong is a denial with its reason.</summary>
    Task<ImmutableArray<PolicyDecision>> Judge(ImmutableArray<PolicyQuestion> questions, CancellationToken cancellationToken);
}

/// <summary>What a second judge said of the steps of a plan.</summary>
public sealed class SecondOpinions
{
    private readonly ImmutableDictionary<(int Step, bool IsRollback), PolicyDecision> _decisions;

    private SecondOpinions(ImmutableDictionary<(int Step, bool IsRollback), PolicyDecision> decisions, string revision) =>
        (_decisions, Revision) = (decisions, revision);

    /// <summary>The revision of its policy.</summary>
    public string Revision { get; }

    /// <summary>Asks about every step and rollback of a plan.</summary>
    public static async Task<SecondOpinions> Ask(IPolicyJudge judge, SessionPlan plan, CancellationToken cancellationToken)
    {
        var asked = ImmutableArray.CreateBuilder<((int Step, bool IsRollback) Key, PolicyQuestion Question)>();
        foreach (var step in plan.Steps)
        {
            asked.Add(((step.Number, false), PolicyQuestion.Of(step, plan.EnvironmentProfile)));
            if (PolicyQuestion.OfRollback(step, plan.EnvironmentProfile) is { } rollback)
                asked.Add(((step.Number, true), rollback));
        }

        var decisions = await judge.Judge([.. asked.Select(a => a.Question)], cancellationToken);
        return new SecondOpinions(
            asked.Zip(decisions).ToImmutableDictionary(p => p.First.Key, p => p.Second),
            decisions.Select(d => d.Revision).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).LastOrDefault() ?? "");
    }

    /// <summary>The decision of both, of one command.</summary>
    public PolicyDecision With(PolicyDecision own, int step, bool isRollback) =>
        PolicyStrictness.Stricter(own, _decisions.GetValueOrDefault((step, isRollback)) ?? new PolicyDecision
        {
            // A question that was not asked: plans of equal requests are equal, so this is a fault, and it is closed.
            Verdict = Verdict.Deny,
            Reason = "The external policy engine (OPA) did not evaluate this command.",
            Rules = [new RuleHit("opa.not-asked", "The external policy engine (OPA) did not evaluate this command.")],
            Revision = Revision,
        });
}
