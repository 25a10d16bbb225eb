using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Trials;

/// <summary>
/// Compares how the active policy and a candidate policy would decide past runs. Both are evaluated with the current code, because
/// comparing against the recorded decisions would attribute code changes to the policy file.
/// </summary>
public sealed class PolicyTrial(PolicyData inForce, PolicyData tried)
{
    private const int MostExamples = 5;

    // Each run gets its own evaluation budget. This limit bounds the whole trial.
    private const long MaxCost = 20 * EvaluationBudget.MaxCost;

    // With fewer runs than this, a condition that is always or never true is not worth a warning.
    private const int FewestRuns = 10;

    private readonly TrialSide _before = new(inForce);
    private readonly TrialSide _after = new(tried);
    private readonly Dictionary<(PolicyTrialEffect Effect, int People, string Rule), (int Runs, List<PolicyTrialRun> Examples)> _changes = [];
    private readonly Dictionary<string, int> _held = new(StringComparer.Ordinal);
    private int _changing;
    private int _runs;
    private int _unknown;

    /// <summary>Whether the trial reached its cost limit and left out later runs.</summary>
    public bool IsTruncated { get; private set; }

    /// <summary>Evaluates a past run under both policies and records any difference.</summary>
    public void Add(PastRun run, SessionPlan plan)
    {
        IsTruncated = _before.Cost + _after.Cost > MaxCost;
        if (IsTruncated)
            return;
        _runs++;
        if (_before.Judge(run, plan) is not { } before || _after.Judge(run, plan) is not { } after)
        {
            _unknown++;
            return;
        }

        Note(plan, after);
        if (before.People == after.People)
            return;
        var effect = after.People == TrialVerdict.Denied ? PolicyTrialEffect.Denied
            : before.People == TrialVerdict.Denied ? PolicyTrialEffect.Allowed
            : after.People > before.People ? PolicyTrialEffect.MorePeople
            : after.People == 0 ? PolicyTrialEffect.Nobody
            : PolicyTrialEffect.FewerPeople;
        // Attribute the difference to a rule that only the stricter side matched, or else to its deciding rule.
        var (more, less) = after.People > before.People ? (after.Rules, before.Rules) : (before.Rules, after.Rules);
        var rule = more.Except(less, StringComparer.Ordinal).Concat(more).FirstOrDefault("");
        var key = (effect, after.People == TrialVerdict.Denied ? 0 : after.People, rule);
        var (count, examples) = _changes.GetValueOrDefault(key, (0, []));
        examples.Add(new(run.SessionId, run.TicketId));
        if (examples.Count > MostExamples) examples.RemoveAt(0);
        _changes[key] = (count + 1, examples);
    }

    public PolicyTrialReport Report(DateTimeOffset since, bool isComplete) => new()
    {
        Since = since,
        Runs = _runs,
        Unknown = _unknown,
        Complete = isComplete && !IsTruncated,
        Changes =
        [
            .. _changes.OrderBy(c => c.Key.Effect).ThenByDescending(c => c.Value.Runs).ThenBy(c => c.Key.Rule, StringComparer.Ordinal)
                .Select(c => new PolicyTrialChange(
                    c.Key.Effect, c.Key.People, c.Key.Rule, c.Value.Runs, [.. c.Value.Examples.AsEnumerable().Reverse()])),
        ],
        Doubtful =
        [
            .. tried.Requirements
                .Select(r => new PolicyTrialCondition(r.Id, _held.GetValueOrDefault(r.RuleId), r.Reads ? _runs - _unknown : _changing))
                .Where(c => c.Runs >= FewestRuns && (c.Held == 0 || c.Held >= c.Runs)),
        ],
    };

    /// <summary>
    /// Records which of the candidate policy's requirements applied to a run. Requirements that exempt read-only steps are measured against
    /// mutating runs only.
    /// </summary>
    private void Note(SessionPlan plan, TrialVerdict verdict)
    {
        if (tried.Requirements.IsEmpty)
            return;
        if (_after.Changes(plan))
            _changing++;
        foreach (var rule in verdict.Met) _held[rule] = _held.GetValueOrDefault(rule) + 1;
    }
}
