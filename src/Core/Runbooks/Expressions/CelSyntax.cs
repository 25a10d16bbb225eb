using System.Text.RegularExpressions;
using Antlr4.Runtime;
using Antlr4.Runtime.Tree;
using Cel;
using static Cel.Internal.CelParser;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>Provides the shared CEL environment and helper methods for CEL parse trees.</summary>
internal static class CelSyntax
{
    /// <summary>The names of the CEL macros that iterate over a list.</summary>
    public static readonly ImmutableArray<string> Macros = ["all", "exists", "exists_one", "filter", "map"];

    /// <summary>The CEL environment that parses and compiles expressions.</summary>
    public static CelEnvironment Language { get; } = CreateEnvironment();

    /// <summary>Enumerates a node and all of its descendants in source order.</summary>
    public static IEnumerable<IParseTree> ListNodes(IParseTree root)
    {
        var pending = new Stack<IParseTree>([root]);
        while (pending.TryPop(out var node))
        {
            yield return node;
            for (var i = node.ChildCount - 1; i >= 0; i--)
                pending.Push(node.GetChild(i));
        }
    }

    public static IEnumerable<IToken> ListTokens(IParseTree root) =>
        ListNodes(root).OfType<ITerminalNode>().Select(leaf => leaf.Symbol).Where(token => token.Type != TokenConstants.EOF);

    /// <summary>Returns the loop variable and body of a macro call such as <c>hosts.exists(h, ...)</c>, or null for any other node.</summary>
    public static (string Variable, ExprContext Body)? GetLoop(IParseTree node) =>
        node is MemberCallContext { args._e: [var variable, var body] } call && Macros.Contains(call.id.Text) ? (variable.GetText(), body) : null;

    /// <summary>Skips parentheses and grammar rules that only wrap another rule.</summary>
    public static IParseTree Unwrap(IParseTree node) => node switch
    {
        StartContext start => Unwrap(start.e),
        NestedContext nested => Unwrap(nested.e),
        { ChildCount: 1 } when node.GetChild(0) is ParserRuleContext only => Unwrap(only),
        _ => node,
    };

    /// <summary>Returns the segments of a path such as <c>now.hour</c> or <c>now['hour']</c>, or null for any other node.</summary>
    public static string[]? GetPath(IParseTree node) => Unwrap(node) switch
    {
        IdentOrGlobalCallContext { op: null } name => [name.id.Text],
        SelectContext select when GetPath(select.member()) is { } parent => [.. parent, select.id.Text],
        IndexContext index when GetLiteral(index.expr()) is string key && GetPath(index.member()) is { } parent => [.. parent, key],
        _ => null,
    };

    /// <summary>Enumerates every occurrence of a complete variable path under a node. Prefixes of a longer path are not included.</summary>
    public static IEnumerable<string[]> ListPaths(IParseTree node)
    {
        var inner = Unwrap(node);
        return GetPath(inner) is { } path ? [path] : Enumerable.Range(0, inner.ChildCount).SelectMany(i => ListPaths(inner.GetChild(i)));
    }

    /// <summary>Returns the value of a string, number or Boolean literal; null for any other node.</summary>
    public static object? GetLiteral(IParseTree node)
    {
        var inner = Unwrap(node);
        var literal = inner is NegateContext negated ? Unwrap(negated.member()) : inner;
        if (literal is not (StringContext or IntContext or UintContext or DoubleContext or BoolTrueContext or BoolFalseContext))
            return null;
        try
        {
            return Language.Program(inner.GetText(), new Dictionary<string, object?>(StringComparer.Ordinal));
        }
        catch (Exception error) when (IsEvaluationError(error))
        {
            return null;
        }
    }

    /// <summary>Returns whether the exception indicates that an expression cannot be evaluated with the given values.</summary>
    public static bool IsEvaluationError(Exception error) => error is CelException or RegexMatchTimeoutException or ArgumentException
        or NotSupportedException or FormatException or InvalidCastException or OverflowException;

    /// <summary>
    /// Implements the CEL <c>matches</c> function with a linear-time regex, so that step output cannot cause catastrophic backtracking.
    /// </summary>
    public static bool MatchPattern(string text, string pattern) =>
        BoundedRegex.For(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant).IsMatch(text);

    private static CelEnvironment CreateEnvironment()
    {
        var language = new CelEnvironment(null, null);
        language.RegisterFunction(
            "matches", [typeof(string), typeof(string)], static arguments => MatchPattern((string)arguments[0]!, (string)arguments[1]!));
        return language;
    }
}
