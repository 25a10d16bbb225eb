using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>The approvals and denials that the active requirements impose on the steps of one plan.</summary>
public sealed class RequirementFindings
{
    private readonly ImmutableDictionary<int, ImmutableArray<Demand>> _steps;

    internal RequirementFindings(ImmutableDictionary<int, ImmutableArray<Demand>> steps) => _steps = steps;

    /// <summary>Set when the conditions exceeded the cost limit. The findings are then incomplete, and the plan must not start.</summary>
    public Refusal? Refusal { get; internal init; }

    /// <summary>Whether any condition was treated as true because it read an unknown fact.</summary>
    public bool HasUndecided => _steps.Values.Any(s => s.Any(d => d.IsUndecided));

    /// <summary>The rule IDs of the requirements that apply to at least one step.</summary>
    internal IEnumerable<string> Rules => _steps.Values.SelectMany(s => s.Select(d => d.Hit.Id)).Distinct(StringComparer.Ordinal);

    /// <summary>A cache key that is equal for equal findings.</summary>
    internal string Key => string.Join(
        '\n', _steps.OrderBy(s => s.Key).SelectMany(s => s.Value.Select(d => $"{s.Key} {d.IsDenial} {d.Quorum?.Text} {d.Hit.Id} {d.Hit.Reason}")));

    /// <summary>Returns the quorums that requirements add to the step's own quorum.</summary>
    internal IEnumerable<QuorumExpression> Quorums(int step) => Of(step).Select(d => d.Quorum).OfType<QuorumExpression>();

    /// <summary>Merges the approvals and denials that requirements impose on a step into its decision.</summary>
    internal PolicyDecision With(PolicyDecision own, int step)
    {
        var demands = Of(step);
        if (demands.IsEmpty)
            return own;
        var denials = demands.Where(d => d.IsDenial).Select(d => d.Hit).ToImmutableArray();
        var hits = denials.IsEmpty ? demands.Select(d => d.Hit).ToImmutableArray() : denials;
        // A denial takes precedence over the command's own rules. A required approval is appended as another reason for the gate.
        if (denials.IsEmpty && own.Verdict != Verdict.Allow)
            return own with { Rules = [.. own.Rules, .. hits] };
        return own with
        {
            Verdict = denials.IsEmpty ? Verdict.RequireApproval : Verdict.Deny,
            Reason = hits[0].Reason,
            Rules = own.Verdict == Verdict.Allow ? hits : [.. hits, .. own.Rules],
            TwoKey = denials.IsEmpty && own.TwoKey,
        };
    }

    private ImmutableArray<Demand> Of(int step) => _steps.GetValueOrDefault(step, []);
}

/// <summary>The approval or denial that one requirement imposes on one step.</summary>
/// <param name="Hit">The rule ID and reason.</param>
/// <param name="Quorum">The required approvers. Null for a denial, including one that break-glass access overrides.</param>
internal sealed record Demand(RuleHit Hit, QuorumExpression? Quorum, bool IsDenial)
{
    /// <summary>Whether the condition could not be evaluated and was treated as true.</summary>
    public bool IsUndecided { get; init; }
}
