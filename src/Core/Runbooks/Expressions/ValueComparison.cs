using Antlr4.Runtime.Tree;
using static Cel.Internal.CelParser;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>
/// A subexpression that compares one variable with literals, such as <c>now.hour &gt;= 15</c>. Normalized so that the variable is on the
/// left.
/// </summary>
/// <param name="Name">The dotted path of the variable.</param>
/// <param name="Operator">A relational operator, <c>in</c>, or the name of a string function such as <c>startsWith</c>.</param>
/// <param name="Literals">The literals and their columns. Numbers are stored as <c>double</c>.</param>
/// <param name="IsComplete">False if the list also contains items that are not literals.</param>
internal sealed record ValueComparison(string Name, string Operator, ImmutableArray<(object Value, int Column)> Literals, bool IsComplete = true)
{
    public bool IsEquality => Operator is "==" or "!=" or "in";

    public bool IsOrdering => Operator is "<" or "<=" or ">" or ">=";

    /// <summary>Converts a parse tree node to a comparison, or returns null if the node is not a comparison with literals.</summary>
    public static ValueComparison? FromNode(IParseTree node) => node switch
    {
        RelationContext { op.Text: "in" } relation => CelSyntax.Unwrap(relation.relation(1)) is CreateListContext { elems._elems: { } items }
            ? Create(relation.relation(0), "in", [.. items])
            : null,
        RelationContext { op.Text: { } sign } relation =>
            Create(relation.relation(0), sign, [relation.relation(1)]) ?? Create(relation.relation(1), MirrorOperator(sign), [relation.relation(0)]),
        MemberCallContext { id.Text: "startsWith" or "endsWith" or "contains" or "matches", args._e: [var text] } call =>
            Create(call.member(), call.id.Text, [text]),
        _ => null,
    };

    /// <summary>Evaluates the comparison for one value of the variable. Returns null if the result cannot be determined.</summary>
    public bool? Evaluate(object value)
    {
        if (IsEquality)
        {
            var isListed = Literals.Any(literal => literal.Value.Equals(value));
            return isListed || IsComplete ? isListed == (Operator != "!=") : null;
        }

        return (value, Literals[0].Value) switch
        {
            (double left, double right) when IsOrdering => SatisfiesOrdering(left.CompareTo(right)),
            (string left, string right) => IsOrdering ? SatisfiesOrdering(string.CompareOrdinal(left, right)) : EvaluateStringFunction(left, right),
            _ => null,
        };
    }

    private bool SatisfiesOrdering(int order) => Operator switch { "<" => order < 0, "<=" => order <= 0, ">" => order > 0, _ => order >= 0 };

    private bool? EvaluateStringFunction(string text, string part)
    {
        try
        {
            return Operator switch
            {
                "startsWith" => text.StartsWith(part, StringComparison.Ordinal),
                "endsWith" => text.EndsWith(part, StringComparison.Ordinal),
                "contains" => text.Contains(part, StringComparison.Ordinal),
                _ => CelSyntax.MatchPattern(text, part),
            };
        }
        catch (Exception error) when (CelSyntax.IsEvaluationError(error))
        {
            return null;
        }
    }

    private static ValueComparison? Create(IParseTree name, string op, IParseTree[] operands)
    {
        if (CelSyntax.GetPath(name) is not { } path)
            return null;
        var literals = ImmutableArray.CreateBuilder<(object, int)>();
        foreach (var operand in operands)
        {
            if (CelSyntax.GetLiteral(operand) is { } value)
            {
                var normalized = value is long or ulong ? Convert.ToDouble(value, CultureInfo.InvariantCulture) : value;
                literals.Add((normalized, CelSyntax.ListTokens(operand).First().StartIndex + 1));
            }
        }

        return literals.Count == 0 ? null : new(string.Join('.', path), op, literals.ToImmutable(), literals.Count == operands.Length);
    }

    private static string MirrorOperator(string op) => op switch { "<" => ">", "<=" => ">=", ">" => "<", ">=" => "<=", _ => op };
}
