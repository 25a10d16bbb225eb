using System.Collections;
using Antlr4.Runtime.Tree;
using static Cel.Internal.CelParser;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>
/// Estimates the cost of evaluating part of a CEL expression once, from its token count and the sizes of the values that it reads.
/// </summary>
internal sealed class CelCostEstimator
{
    private const int ItemsPerOperation = 16;
    private const int CharactersPerOperation = 64;

    // A regex pattern that is not a literal may have to be compiled on every call.
    private const int ComputedPatternCost = 1000;

    private readonly int _fixedCost;
    private readonly ImmutableArray<string[]> _paths;

    /// <summary>Analyzes part of an expression.</summary>
    /// <param name="part">The subexpression to estimate.</param>
    /// <param name="whole">
    /// The enclosing expression. A loop variable can hold any value that the enclosing expression reads, and each <c>+</c> may copy that
    /// value.
    /// </param>
    public CelCostEstimator(IParseTree part, IParseTree whole)
    {
        var tokens = CelSyntax.ListTokens(part).ToList();
        var patterns = CelSyntax.ListNodes(part).Count(HasComputedPattern);
        _fixedCost = tokens.Count + (patterns * ComputedPatternCost);
        _paths = [.. CelSyntax.ListPaths(part), .. tokens.Where(t => t.Text == "+").SelectMany(_ => CelSyntax.ListPaths(whole))];
    }

    public long CalculateCost(Dictionary<string, object?> variables) => _fixedCost + _paths.Sum(path => ResolvePath(variables, path) switch
    {
        string text => (long)text.Length / CharactersPerOperation,
        ICollection items => items.Count / ItemsPerOperation,
        _ => 0,
    });

    /// <summary>
    /// Returns the value at a path, or the value at its longest existing prefix. Returns null if the root variable does not exist.
    /// </summary>
    public static object? ResolvePath(Dictionary<string, object?> variables, string[] path)
    {
        var value = variables.GetValueOrDefault(path[0]);
        for (var i = 1; i < path.Length && value is Dictionary<string, object?> members && members.TryGetValue(path[i], out var member); i++)
            value = member;
        return value;
    }

    private static bool HasComputedPattern(IParseTree node) => node switch
    {
        MemberCallContext { id.Text: "matches", args._e: [.., var pattern] } => CelSyntax.GetLiteral(pattern) is null,
        IdentOrGlobalCallContext { id.Text: "matches", args._e: [.., var pattern] } => CelSyntax.GetLiteral(pattern) is null,
        _ => false,
    };
}
