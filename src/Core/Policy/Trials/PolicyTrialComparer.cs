using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Trials;

/// <summary>
/// Compares how the active policy and a candidate policy would decide past runs. Both are evaluated with the current code, because
/// comparing against the recorded decisions would attribute code changes to the policy file.
/// </summary>
public sealed class PolicyTrialComparer(PolicyData activePolicy, PolicyData candidatePolicy)
{
    private const int MaxExamples = 5;

    // Each run gets its own evaluation budget. This limit bounds the whole trial.
    private const long MaxCost = 20 * EvaluationBudget.MaxCost;

    // With fewer runs than this, a condition that is always or never true is not worth a warning.
    private const int MinSessionsForWarning = 10;

    private readonly TrialPolicyEvaluator _active = new(activePolicy);
    private readonly TrialPolicyEvaluator _candidate = new(candidatePolicy);
    private readonly Dictionary<(PolicyTrialEffect Effect, int People, string Rule), (int Runs, List<PolicyTrialRun> Examples)> _changes = [];
    private readonly Dictionary<string, int> _matchCounts = new(StringComparer.Ordinal);
    private int _mutatingCount;
    private int _sessionCount;
    private int _unknownCount;

    /// <summary>The active policy's access list, applied to the current inventory.</summary>
    public AccessMap ActiveAccess { get; init; } = AccessMap.Open;

    /// <summary>The candidate policy's access list, applied to the current inventory.</summary>
    public AccessMap CandidateAccess { get; init; } = AccessMap.Open;

    /// <summary>Whether the trial reached its cost limit and left out later runs.</summary>
    public bool IsTruncated { get; private set; }

    /// <summary>Evaluates a past run under both policies and records any difference.</summary>
    public void AddSession(PastSession run, SessionPlan plan)
    {
        IsTruncated = _active.Cost + _candidate.Cost > MaxCost;
        if (IsTruncated)
            return;
        _sessionCount++;
        var before = TrialAccessChecker.Apply(_active.EvaluateSession(run, plan), ActiveAccess, run, plan);
        var after = TrialAccessChecker.Apply(_candidate.EvaluateSession(run, plan), CandidateAccess, run, plan);
        if (before is null || after is null)
        {
            _unknownCount++;
            return;
        }

        RecordMatchedRequirements(plan, after);
        if (before.ApproverCount == after.ApproverCount)
        {
            if (before.AsksRepeatedly != after.AsksRepeatedly && after.ApproverCount != TrialVerdict.Denied)
                RecordChange(run, after.AsksRepeatedly ? PolicyTrialEffect.MoreApprovals : PolicyTrialEffect.OneApproval, after.ApproverCount, "");
            return;
        }

        var effect = after.ApproverCount == TrialVerdict.Denied ? PolicyTrialEffect.Denied
            : before.ApproverCount == TrialVerdict.Denied ? PolicyTrialEffect.Allowed
            : after.ApproverCount > before.ApproverCount ? PolicyTrialEffect.MorePeople
            : after.ApproverCount == 0 ? PolicyTrialEffect.Nobody
            : PolicyTrialEffect.FewerPeople;
        // Attribute the difference to a rule that only the stricter side matched, or else to its deciding rule.
        var (stricterRules, weakerRules) = after.ApproverCount > before.ApproverCount ? (after.Rules, before.Rules) : (before.Rules, after.Rules);
        var rule = stricterRules.Except(weakerRules, StringComparer.Ordinal).Concat(stricterRules).FirstOrDefault("");
        RecordChange(run, effect, after.ApproverCount == TrialVerdict.Denied ? 0 : after.ApproverCount, rule);
    }

    private void RecordChange(PastSession run, PolicyTrialEffect effect, int people, string rule)
    {
        var key = (effect, people, rule);
        var (count, examples) = _changes.GetValueOrDefault(key, (0, []));
        examples.Add(new(run.SessionId, run.TicketId));
        if (examples.Count > MaxExamples) examples.RemoveAt(0);
        _changes[key] = (count + 1, examples);
    }

    public PolicyTrialReport BuildReport(DateTimeOffset since, bool isComplete) => new()
    {
        Since = since,
        Runs = _sessionCount,
        Unknown = _unknownCount,
        Complete = isComplete && !IsTruncated,
        Changes =
        [
            .. _changes.OrderBy(c => c.Key.Effect).ThenByDescending(c => c.Value.Runs).ThenBy(c => c.Key.Rule, StringComparer.Ordinal)
                .Select(c => new PolicyTrialChange(
                    c.Key.Effect, c.Key.People, c.Key.Rule, c.Value.Runs, [.. c.Value.Examples.AsEnumerable().Reverse()])),
        ],
        Doubtful =
        [
            .. candidatePolicy.Requirements
                .Select(r => new PolicyTrialCondition(r.Id, _matchCounts.GetValueOrDefault(r.RuleId), r.AppliesToReadOnlySteps
                    ? _sessionCount - _unknownCount
                    : _mutatingCount))
                .Where(c => c.Runs >= MinSessionsForWarning && (c.Held == 0 || c.Held >= c.Runs)),
        ],
    };

    /// <summary>
    /// Records which of the candidate policy's requirements applied to a run. Requirements that exempt read-only steps are measured against
    /// mutating runs only.
    /// </summary>
    private void RecordMatchedRequirements(SessionPlan plan, TrialVerdict verdict)
    {
        if (candidatePolicy.Requirements.IsEmpty)
            return;
        if (_candidate.HasMutatingSteps(plan))
            _mutatingCount++;
        foreach (var rule in verdict.MatchedRequirements) _matchCounts[rule] = _matchCounts.GetValueOrDefault(rule) + 1;
    }
}
