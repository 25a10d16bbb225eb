using Antlr4.Runtime;
using Antlr4.Runtime.Tree;
using static Cel.Internal.CelParser;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>
/// Finds subexpressions that can never be true: a comparison with a value that the variable cannot have, or mutually exclusive comparisons
/// of one variable. Reports no false positives.
/// </summary>
internal sealed class ImpossibleConditionAnalyzer
{
    /// <summary>The code of the validation error.</summary>
    public const string ErrorCode = "condition_never_true";

    private readonly Dictionary<IParseTree, (ValueComparison Comparison, ValueDomain Domain)> _comparisons = [];
    private readonly List<IParseTree> _nodes;

    private ImpossibleConditionAnalyzer(IParseTree tree, Func<string, ValueDomain?> findDomain)
    {
        _nodes = [.. CelSyntax.ListNodes(tree)];
        var variables = _nodes.Select(node => CelSyntax.GetLoop(node)?.Variable).ToHashSet(StringComparer.Ordinal);
        foreach (var node in _nodes)
        {
            if (ValueComparison.FromNode(node) is not { } comparison || variables.Contains(comparison.Name.Split('.')[0]))
                continue;
            // String functions such as `startsWith` can be checked only if all possible values are known.
            if (findDomain(comparison.Name) is { } domain && (comparison.IsEquality || comparison.IsOrdering || !domain.Values.IsDefault))
                _comparisons[node] = (comparison, domain);
        }
    }

    /// <summary>
    /// Returns an error message, with a position, for the first subexpression that can never be true. Returns null if there is none.
    /// </summary>
    /// <param name="findDomain">Returns the possible values of a dotted path, or null if they are unknown.</param>
    public static string? FindImpossiblePart(IParseTree tree, Func<string, ValueDomain?> findDomain)
    {
        var analyzer = new ImpossibleConditionAnalyzer(tree, findDomain);
        if (analyzer._comparisons.Count == 0)
            return null;
        // Check the innermost parts first. Check a negation only if it is the whole condition: `!(now.hour < 24)` is never true, but `a ||
        // !(...)` can be.
        var parts = analyzer._nodes.Where(
            node => analyzer._comparisons.ContainsKey(node) || node is ConditionalAndContext { ChildCount: > 1 }).Reverse();
        return analyzer._nodes.Select(analyzer.FindInvalidLiteral).Concat(parts.Append(CelSyntax.Unwrap(tree)).Select(analyzer.FindContradiction))
            .FirstOrDefault(problem => problem is not null);
    }

    private string? FindInvalidLiteral(IParseTree node)
    {
        if (!_comparisons.TryGetValue(node, out var found) || found.Comparison is { IsEquality: false, IsOrdering: false })
            return null;
        var (comparison, domain) = found;
        var isValid = comparison.IsOrdering ? domain.IsValidBound ?? domain.Contains : domain.Contains;
        foreach (var (value, column) in comparison.Literals.Where(literal => !isValid(literal.Value)))
        {
            var suggestion = domain.SuggestChoice(value) is { } choice ? $" Did you mean '{choice}'?" : "";
            return $"{comparison.Name} is never {ValueDomain.FormatValue(value)}. Its value is {domain.Description}.{suggestion} (character {column})";
        }

        return null;
    }

    private string? FindContradiction(IParseTree part)
    {
        var byName = CelSyntax.ListNodes(part).Where(_comparisons.ContainsKey).Select(node => _comparisons[node])
            .GroupBy(found => found.Comparison.Name, StringComparer.Ordinal);
        foreach (var comparisons in byName)
        {
            var (name, domain) = (comparisons.Key, comparisons.First().Domain);
            var samples = domain.GetSampleValues([.. comparisons.SelectMany(found => found.Comparison.Literals, (_, literal) => literal.Value)]);
            if (samples.Any(value => EvaluatePartially(part, name, value) != false))
                continue;
            var rule = (ParserRuleContext)part;
            var text = rule.Start.InputStream.GetText(new(rule.Start.StartIndex, rule.Stop.StopIndex));
            var hint = part is ConditionalAndContext ? " To match either value, join the comparisons with ||." : "";
            return $"`{text}` is never true: {name} is {domain.Description}.{hint} (character {rule.Start.StartIndex + 1})";
        }

        return null;
    }

    /// <summary>Evaluates a subexpression given the value of only one variable. Returns null if the result depends on anything else.</summary>
    private bool? EvaluatePartially(IParseTree part, string name, object value) => CelSyntax.Unwrap(part) switch
    {
        var node when _comparisons.TryGetValue(node, out var found) => found.Comparison.Name == name ? found.Comparison.Evaluate(value) : null,
        ConditionalAndContext all => all.relation().Aggregate((bool?)true, (result, operand) => result & EvaluatePartially(operand, name, value)),
        ConditionalOrContext any =>
            any.conditionalAnd().Aggregate((bool?)false, (result, operand) => result | EvaluatePartially(operand, name, value)),
        LogicalNotContext not => EvaluatePartially(not.member(), name, value) ^ (not._ops.Count % 2 == 1),
        _ => null,
    };
}
