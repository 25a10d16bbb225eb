using System.Diagnostics.CodeAnalysis;

namespace Cavra.Actors.Runbooks.Approvals;

/// <summary>
/// Specifies who must approve, for example <c>2 of approver</c>, <c>1 of sre and 1 of dba</c> or
/// <c>2 of approver or (1 of sre and 1 of dba)</c>. <c>and</c> binds tighter than <c>or</c>. The expression is stored as alternatives, each
/// a list of clauses that different people must satisfy. The limits are 500 characters, 20 people per clause, 32 alternatives and 16
/// clauses per alternative.
/// </summary>
public sealed class QuorumExpression : IEquatable<QuorumExpression>
{
    /// <summary>The maximum length of an expression, in characters.</summary>
    public const int MaxLength = 500;

    /// <summary>The maximum number of people that one clause can require.</summary>
    public const int MaxPeoplePerClause = 20;

    internal const int MaxAlternatives = 32;
    internal const int MaxClauses = 16;

    /// <summary>The default quorum of a gate: one approver.</summary>
    public static readonly QuorumExpression OneApprover = Parse("1 of approver");

    /// <summary>The default quorum under the two-key rule: two approvers.</summary>
    public static readonly QuorumExpression TwoKeys = Parse("2 of approver");

    internal QuorumExpression(string text, ImmutableArray<ImmutableArray<QuorumClause>> alternatives)
    {
        Text = text;
        Alternatives = alternatives;
    }

    /// <summary>The expression text with normalized whitespace.</summary>
    public string Text { get; }

    /// <summary>The alternative ways to meet the quorum. Any one of them is sufficient.</summary>
    public ImmutableArray<ImmutableArray<QuorumClause>> Alternatives { get; }

    /// <summary>The minimum number of different people who can meet the quorum.</summary>
    public int MinApprovers => Alternatives.Min(a => a.Sum(c => c.Count));

    /// <summary>Parses an expression and throws if it is malformed. Use this method only for configuration and other trusted text.</summary>
    public static QuorumExpression Parse(string text) =>
        TryParse(text, out var expression, out var problem) ? expression : throw new FormatException(problem);

    /// <summary>Parses an expression. On failure, <paramref name="problem"/> contains a human-readable error message.</summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out QuorumExpression? expression, [NotNullWhen(false)] out string? problem) =>
        QuorumParser.TryParse(text, out expression, out problem);

    /// <summary>
    /// Returns an expression that requires at least two different people. If one person could meet this expression, one more approver is
    /// added.
    /// </summary>
    public QuorumExpression WithTwoKeys() =>
        MinApprovers >= 2 ? this : Parse(Alternatives.Length > 1 ? $"({Text}) and 1 of approver" : $"{Text} and 1 of approver");

    /// <summary>
    /// Combines quorums into one expression that requires all of them. A quorum that another implies is dropped: for example,
    /// <c>2 of sre</c> implies <c>1 of sre</c>. Returns null if there are no quorums or the result exceeds the limits.
    /// </summary>
    internal static QuorumExpression? CombineQuorums(IEnumerable<QuorumExpression> quorums, out bool isTooLarge)
    {
        var remaining = quorums.Distinct().ToList();
        remaining.RemoveAll(q => remaining.Exists(
            other => !other.Equals(q) && other.Implies(q) && (!q.Implies(other) || remaining.IndexOf(other) < remaining.IndexOf(q))));
        isTooLarge = false;
        if (remaining.Count < 2) return remaining.FirstOrDefault();
        var text = string.Join(" and ", remaining.Select(q => q.Alternatives.Length > 1 ? $"({q.Text})" : q.Text));
        isTooLarge = !TryParse(text, out var combined, out _);
        return combined;
    }

    /// <summary>
    /// Returns whether any group that meets this quorum also meets <paramref name="other"/>. Every voter has the approver role.
    /// </summary>
    internal bool Implies(QuorumExpression other) => Alternatives.All(mine => other.Alternatives.Any(theirs =>
    {
        var roleClauses = theirs.Where(c => c.Role != QuorumEvaluator.ApproverRole).ToList();
        return roleClauses.TrueForAll(c => mine.Any(m => m.Role == c.Role && m.Count >= c.Count))
            && mine.Sum(m => m.Count) >= theirs.Sum(c => c.Count);
    }));

    /// <inheritdoc/>
    public bool Equals(QuorumExpression? other) => other is not null && other.Text == Text;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as QuorumExpression);

    /// <inheritdoc/>
    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    /// <inheritdoc/>
    public override string ToString() => Text;
}

/// <summary>Requires <paramref name="Count"/> different people who have <paramref name="Role"/>, which is a role or a group.</summary>
public readonly record struct QuorumClause(int Count, string Role);
