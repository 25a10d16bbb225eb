using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Trials;

/// <summary>
/// Judges past runs by the policy data in force and by others, with today's code: a comparison with what was decided then would show every change
/// of the code as an effect of the file.
/// </summary>
public sealed class PolicyTrial(PolicyData inForce, PolicyData tried)
{
    private const int MostExamples = 5;

    // Each run has the budget of its own start. This bounds the trial as a whole.
    private const long MaxCost = 20 * EvaluationBudget.MaxCost;

    // Of fewer runs a condition that always held says nothing.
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

    /// <summary>Counts what would be different for a run.</summary>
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
        // The rule that is there on one side alone; the deciding one where both have the same.
        var (more, less) = after.People > before.People ? (after.Rules, before.Rules) : (before.Rules, after.Rules);
        var rule = more.Except(less, StringComparer.Ordinal).Concat(more).FirstOrDefault("");
        var key = (effect, after.People == TrialVerdict.Denied ? 0 : after.People, rule);
        var (count, examples) = _changes.GetValueOrDefault(key, (0, []));
        examples.Add(new(run.SessionId, run.TicketId));
        if (examples.Count > MostExamples) examples.RemoveAt(0);
        _changes[key] = (count + 1, examples);
    }

    /// <summary>What came of it.</summary>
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

    /// <summary>Notes which requirements of the tried file a run met. Those that let reading alone are asked about changes only.</summary>
    private void Note(SessionPlan plan, TrialVerdict verdict)
    {
        if (tried.Requirements.IsEmpty)
            return;
        if (_after.Changes(plan))
            _changing++;
        foreach (var rule in verdict.Met) _held[rule] = _held.GetValueOrDefault(rule) + 1;
    }
}
