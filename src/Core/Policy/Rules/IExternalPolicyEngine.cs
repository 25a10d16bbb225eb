using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// An external policy engine that runs in addition to the built-in evaluator. The stricter of the two decisions applies, and a missing
/// response counts as a denial.
/// </summary>
public interface IExternalPolicyEngine
{
    /// <summary>False if only the built-in evaluator decides. The engine must then not be asked.</summary>
    bool IsConfigured { get; }

    /// <summary>The number of times since process start that the engine returned no usable response.</summary>
    long FailureCount { get; }

    /// <summary>Returns one decision per question, in the same order. Never throws: an error becomes a denial that states the cause.</summary>
    Task<ImmutableArray<PolicyDecision>> EvaluateAsync(ImmutableArray<PolicyQuestion> questions, CancellationToken cancellationToken);
}

/// <summary>An external policy engine's decisions on the steps of a plan.</summary>
public sealed class ExternalPolicyDecisions
{
    private readonly ImmutableDictionary<(int Step, bool IsRollback), PolicyDecision> _decisions;

    private readonly HashSet<(int Step, StepCommand Command)> _allowedReads;

    private ExternalPolicyDecisions(
        ImmutableDictionary<(int Step, bool IsRollback), PolicyDecision> decisions, IEnumerable<PlannedStep> allowedReads, string revision)
    {
        _decisions = decisions;
        _allowedReads = [.. allowedReads.Select(read => (read.Number, read.Command))];
        Revision = revision;
    }

    /// <summary>The revision of the external engine's policy.</summary>
    public string Revision { get; }

    /// <summary>Queries the engine for every step and rollback in a plan, and for the reads of its inspections.</summary>
    public static async Task<ExternalPolicyDecisions> QueryEngineAsync(
        IExternalPolicyEngine engine, CompiledPlan compiled, PolicyData policy, CancellationToken cancellationToken)
    {
        var plan = compiled.Plan!;
        var questions = ImmutableArray.CreateBuilder<((int Step, bool IsRollback) Key, PolicyQuestion Question)>();
        // The block of a notebook can start with different variables on each host.
        foreach (var step in plan.Steps.SelectMany(StepShellState.SplitByState))
        {
            questions.Add(((step.Number, false), PolicyQuestion.ForStep(step, plan.EnvironmentProfile)));
            if (PolicyQuestion.ForRollback(step, plan.EnvironmentProfile) is { } rollback)
                questions.Add(((step.Number, true), rollback));
        }

        var reads = compiled.PreviewReads.Select(read => PolicyQuestion.ForStep(read, plan.EnvironmentProfile));
        var asked = questions.Select(a => a.Question).Concat(reads).Select(question => question with { ToolDeclarations = policy });
        var decisions = await engine.EvaluateAsync([.. asked], cancellationToken);
        var readDecisions = compiled.PreviewReads.Zip(decisions.Skip(questions.Count));
        return new ExternalPolicyDecisions(
            questions.Zip(decisions).GroupBy(p => p.First.Key, p => p.Second)
                .ToImmutableDictionary(g => g.Key, g => g.MaxBy(DecisionStrictnessComparer.GetStrictnessLevel)!),
            readDecisions.Where(pair => pair.Second.Verdict == Verdict.Allow).Select(pair => pair.First),
            decisions.Select(d => d.Revision).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).LastOrDefault() ?? "");
    }

    /// <summary>Returns false also for a read that the engine was not asked about.</summary>
    internal bool AllowsRead(PlannedStep read) => _allowedReads.Contains((read.Number, read.Command));

    /// <summary>Returns the stricter of the built-in and external decisions for a step or its rollback.</summary>
    public PolicyDecision ApplyToDecision(PolicyDecision builtInDecision, int step, bool isRollback) =>
        DecisionStrictnessComparer.MergeDecisions(builtInDecision, _decisions.GetValueOrDefault((step, isRollback)) ?? new PolicyDecision
        {
            // Equal requests produce equal plans, so a missing decision indicates a bug. Fail closed.
            Verdict = Verdict.Deny,
            Reason = "The external policy engine (OPA) did not evaluate this command.",
            Rules = [new RuleHit("opa.not-asked", "The external policy engine (OPA) did not evaluate this command.")],
            Revision = Revision,
        });
}
