using System.Runtime.ExceptionServices;
using Antlr4.Runtime;
using Antlr4.Runtime.Tree;
using Cel;
using static Cel.Internal.CelParser;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>A compiled CEL expression that charges its cost to an <see cref="EvaluationBudget"/> and caches results in that budget.</summary>
/// <remarks>
/// The CEL library has no cost limit, and its only extension point is variable lookup. Loops are therefore rewritten to use generated
/// variables: a loop body becomes <c>meter ? (body) : false</c>, and each outermost loop becomes a separate program. As a result,
/// <c>run.hosts.exists(...)</c> runs once per request, even when the rest of the condition differs for each step.
/// </remarks>
internal sealed class CelProgram
{
    /// <summary>A sentinel value for a variable or dotted path. An expression that reads this value cannot be evaluated.</summary>
    public static readonly object Unavailable = new();

    private readonly Dictionary<string, CelProgram> _loops = new(StringComparer.Ordinal);
    private readonly Dictionary<string, CelCostEstimator> _meters = new(StringComparer.Ordinal);
    private readonly ImmutableArray<string[]> _paths;
    private readonly CelProgramDelegate _program;
    private readonly CelCostEstimator _cost;

    private CelProgram(IParseTree root, string prefix)
    {
        _paths = [.. CelSyntax.ListPaths(root)];
        var hasLoops = CelSyntax.ListNodes(root).Any(node => CelSyntax.GetLoop(node) is not null);
        var tree = root is StartContext whole && !hasLoops ? whole : CelSyntax.Language.Parse(RewriteLoops(root, root, prefix));
        _cost = new(tree, tree);
        _program = CelSyntax.Language.Compile(tree);
    }

    public static CelProgram Compile(StartContext tree)
    {
        // Choose a prefix that does not occur in the expression. Otherwise a user's loop variable could shadow the generated variable that
        // meters cost.
        var (text, prefix) = (tree.GetText(), "loop_");
        while (text.Contains(prefix, StringComparison.Ordinal))
            prefix += "_";
        return new(tree, prefix);
    }

    /// <summary>
    /// Evaluates the expression, using the cached result if there is one. Throws a <see cref="CelException"/> if evaluation fails or the
    /// budget is exceeded.
    /// </summary>
    public object? Evaluate(Dictionary<string, object?> variables, EvaluationBudget budget)
    {
        ChargeOrAbort(budget, 1);
        var call = new EvaluationCacheKey(this, [.. _paths.Select(path => CelCostEstimator.ResolvePath(variables, path))]);
        if (!budget.ResultCache.TryGetValue(call, out var result))
            budget.ResultCache[call] = result = EvaluateUncached(variables, budget);
        result.Error?.Throw();
        return result.Value;
    }

    private CachedEvaluation EvaluateUncached(Dictionary<string, object?> variables, EvaluationBudget budget)
    {
        try
        {
            ChargeOrAbort(budget, _cost.CalculateCost(variables));
            return new(_program(new MeteredVariableScope(this, variables, budget)), null);
        }
        catch (Exception error) when (CelSyntax.IsEvaluationError(error))
        {
            return new(null, ExceptionDispatchInfo.Capture(error));
        }
    }

    // Abort with this exception type because CEL loops and logical operators swallow every other type and continue.
    private static CelNoSuchFieldException CreateAbortException(string message) => new(message);

    private static void ChargeOrAbort(EvaluationBudget budget, long cost)
    {
        if (!budget.TryCharge(cost))
            throw CreateAbortException(EvaluationBudget.ExceededMessage);
    }

    private string RewriteLoops(IParseTree node, IParseTree root, string prefix)
    {
        if (node is ITerminalNode leaf)
            return leaf.Symbol.Type == TokenConstants.EOF ? "" : leaf.Symbol.Text;
        if (CelSyntax.GetLoop(node) is not var (variable, body))
            return string.Join(' ', Enumerable.Range(0, node.ChildCount).Select(i => RewriteLoops(node.GetChild(i), root, prefix)));
        var name = string.Create(CultureInfo.InvariantCulture, $"{prefix}{_loops.Count + _meters.Count}");
        if (root is StartContext)
        {
            _loops[name] = new(node, prefix);
            return name;
        }

        _meters[name] = new(body, root);
        var loop = (MemberCallContext)node;
        return $"{RewriteLoops(loop.member(), root, prefix)}.{loop.id.Text}({variable}, {name} ? ({RewriteLoops(body, root, prefix)}) : false)";
    }

    /// <summary>
    /// A cache key made of a program and the values that it reads. Lists and maps are compared by reference, so callers must not modify
    /// them.
    /// </summary>
    internal sealed record EvaluationCacheKey(CelProgram Program, object?[] Values)
    {
        public bool Equals(EvaluationCacheKey? other) => other is not null && Program == other.Program && Values.SequenceEqual(other.Values);

        public override int GetHashCode() => Values.Aggregate(Program.GetHashCode(), HashCode.Combine);
    }

    /// <summary>The cached outcome of an evaluation: a value or an exception.</summary>
    internal readonly record struct CachedEvaluation(object? Value, ExceptionDispatchInfo? Error);

    /// <summary>Resolves variables for the CEL library and charges the cost of loops. The library calls only <c>TryGetValue</c>.</summary>
    private sealed class MeteredVariableScope(CelProgram program, Dictionary<string, object?> variables, EvaluationBudget budget)
        : Dictionary<string, object?>, IDictionary<string, object?>
    {
        private readonly Dictionary<string, long> _costs = program._meters.ToDictionary(m => m.Key, m => m.Value.CalculateCost(variables));

        bool IDictionary<string, object?>.TryGetValue(string key, out object? value)
        {
            if (_costs.TryGetValue(key, out var cost))
            {
                ChargeOrAbort(budget, cost);
                value = true;
            }
            else if (program._loops.TryGetValue(key, out var loop))
            {
                value = loop.Evaluate(variables, budget);
            }
            else if (!variables.TryGetValue(key, out value))
            {
                return false;
            }

            return value == Unavailable ? throw CreateAbortException($"{key} is not available") : true;
        }
    }
}
