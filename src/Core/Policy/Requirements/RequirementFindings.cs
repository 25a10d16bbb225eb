using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>What the requirements in force demand of the steps of one plan.</summary>
public sealed class RequirementFindings
{
    private readonly ImmutableDictionary<int, ImmutableArray<Demand>> _steps;

    internal RequirementFindings(ImmutableDictionary<int, ImmutableArray<Demand>> steps) => _steps = steps;

    /// <summary>Set when the conditions exceeded the cost limit. The findings are then incomplete, and the plan must not start.</summary>
    public Refusal? Refusal { get; internal init; }

    /// <summary>Whether a condition asked for what is not known and counts as met for that reason.</summary>
    public bool HasUndecided => _steps.Values.Any(s => s.Any(d => d.IsUndecided));

    /// <summary>The rules of the requirements that demand something.</summary>
    internal IEnumerable<string> Rules => _steps.Values.SelectMany(s => s.Select(d => d.Hit.Id)).Distinct(StringComparer.Ordinal);

    /// <summary>The same for equal findings.</summary>
    internal string Key => string.Join(
        '\n', _steps.OrderBy(s => s.Key).SelectMany(s => s.Value.Select(d => $"{s.Key} {d.IsDenial} {d.Quorum?.Text} {d.Hit.Id} {d.Hit.Reason}")));

    /// <summary>Who must agree to a step beside those whom it names itself.</summary>
    internal IEnumerable<QuorumExpression> Quorums(int step) => Of(step).Select(d => d.Quorum).OfType<QuorumExpression>();

    /// <summary>A step's decision with what is demanded of it.</summary>
    internal PolicyDecision With(PolicyDecision own, int step)
    {
        var demands = Of(step);
        if (demands.IsEmpty)
            return own;
        var denials = demands.Where(d => d.IsDenial).Select(d => d.Hit).ToImmutableArray();
        var hits = denials.IsEmpty ? demands.Select(d => d.Hit).ToImmutableArray() : denials;
        // Whatever the command's rules say of it, a denial is read first; an approval is one more reason for the gate.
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

/// <summary>What one requirement demands of one step.</summary>
/// <param name="Hit">Its rule and the reason.</param>
/// <param name="Quorum">Who must agree; null for a denial, and for one that a break-glass has lifted.</param>
/// <param name="IsDenial">Whether the step may not run.</param>
internal sealed record Demand(RuleHit Hit, QuorumExpression? Quorum, bool IsDenial)
{
    /// <summary>Whether its condition could not be decided.</summary>
    public bool IsUndecided { get; init; }
}
