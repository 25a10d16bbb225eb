using System.Text.RegularExpressions;
using Antlr4.Runtime;
using Antlr4.Runtime.Tree;
using Cel;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>
/// A parsed condition in the Common Expression Language (CEL). Evaluation always terminates, has no side effects and cannot read the clock.
/// </summary>
internal sealed partial class CelExpression
{
    /// <summary>The maximum length of a condition, in characters.</summary>
    public const int MaxLength = 1000;

    // Each macro iterates over a list, so nested macros multiply the cost.
    private const int MostMacros = 2;
    private const int DeepestNesting = 20;
    private readonly IParseTree _tree;
    private readonly CelProgram _program;

    private CelExpression(IParseTree tree, CelProgram program, ImmutableArray<IToken> tokens) => (_tree, _program, Tokens) = (tree, program, tokens);

    public ImmutableArray<IToken> Tokens { get; }

    /// <summary>Parses an expression. If the text is invalid, returns null and sets the error message and its column.</summary>
    public static CelExpression? Parse(string text, out string problem, out int column)
    {
        (problem, column) = ("", 1);
        if (Strange(text) is { } strange)
        {
            var sign = text[strange];
            (problem, column) = ($"Unexpected character {sign}" + (sign is '=' or '&' or '|' ? $"; use {sign}{sign}." : "."), strange + 1);
            return null;
        }

        if (text.Length > MaxLength || Depth(text) > DeepestNesting)
        {
            problem = $"A condition can have at most {MaxLength} characters and {DeepestNesting} levels of nested brackets.";
            return null;
        }

        try
        {
            var tree = CelSyntax.Language.Parse(text);
            ImmutableArray<IToken> tokens = [.. CelSyntax.ListTokens(tree)];
            if (Skipped(text, tokens) is { } at)
            {
                (problem, column) = ($"Unexpected character {text[at]}.", at + 1);
                return null;
            }

            if (tokens.Count(t => CelSyntax.Macros.Contains(t.Text)) > MostMacros)
            {
                problem = $"A condition can contain at most {MostMacros} list operations, such as all() or exists().";
                return null;
            }

            return new CelExpression(tree, CelProgram.Compile(tree), tokens);
        }
        catch (CelException error)
        {
            var place = Place().Match(error.Message);
            column = place.Success ? int.Parse(place.Groups["column"].ValueSpan) + 1 : 1;
            problem = $"Invalid condition: {(place.Success ? place.Groups["rest"].Value : error.Message)}";
            return null;
        }
    }

    /// <summary>Returns the tokens of an expression that is known to be valid.</summary>
    public static ImmutableArray<IToken> Read(string text) => [.. CelSyntax.ListTokens(CelSyntax.Language.Parse(text))];

    /// <summary>Evaluates the condition. Returns null if it cannot be evaluated to true or false.</summary>
    /// <param name="known">
    /// The variables by name. Integers are <c>long</c> and lists are arrays. Other values are strings, Booleans or nested dictionaries.
    /// </param>
    /// <param name="budget">The remaining cost budget of the request.</param>
    /// <param name="problem">The reason that evaluation failed, or null.</param>
    public bool? Holds(Dictionary<string, object?> known, EvaluationBudget budget, out string? problem)
    {
        object? result = null;
        problem = "it does not evaluate to true or false";
        try
        {
            if (!budget.IsExceeded)
                result = _program.Evaluate(known, budget);
        }
        catch (Exception error) when (CelSyntax.IsEvaluationError(error))
        {
            problem = error.Message;
        }

        problem = budget.IsExceeded ? EvaluationBudget.Problem : result is bool ? null : problem;
        return problem is null ? (bool?)result : null;
    }

    /// <summary>Returns an error message for a subexpression that can never be true, or null if there is none.</summary>
    /// <param name="findDomain">Returns the possible values of a dotted path, or null if they are unknown.</param>
    public string? FindImpossiblePart(Func<string, ValueDomain?> findDomain) => ImpossibleConditions.FindProblem(_tree, findDomain);

    /// <summary>
    /// Returns the index of the first unquoted character that is not valid in CEL, or null. The CEL lexer would silently skip such a
    /// character.
    /// </summary>
    private static int? Strange(string text)
    {
        var quote = '\0';
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (quote != '\0')
            {
                i += c == '\\' ? 1 : 0;
                quote = c == quote ? '\0' : quote;
            }
            else if (c is '"' or '\'')
            {
                quote = c;
            }
            else if (i + 1 < text.Length && ((c is '=' or '!' or '<' or '>' && text[i + 1] == '=') || (c is '&' or '|' && text[i + 1] == c)))
            {
                i++;
            }
            else if ("=&|#@$;~^`\\".Contains(c, StringComparison.Ordinal))
            {
                return i;
            }
        }

        return null;
    }

    private static int Depth(string text)
    {
        var (depth, deepest) = (0, 0);
        foreach (var c in text)
        {
            depth += c is '(' or '[' or '{' ? 1 : c is ')' or ']' or '}' ? -1 : 0;
            deepest = Math.Max(deepest, depth);
        }

        return deepest;
    }

    /// <summary>
    /// Returns the index of the first character that the lexer silently skipped, or null. This prevents <c>a = b</c> from being parsed as
    /// <c>a b</c>.
    /// </summary>
    private static int? Skipped(string text, ImmutableArray<IToken> tokens)
    {
        var at = 0;
        foreach (var token in tokens)
        {
            while (at < token.StartIndex && char.IsWhiteSpace(text[at]))
                at++;
            if (at < token.StartIndex)
                return at;
            at = token.StopIndex + 1;
        }

        while (at < text.Length && char.IsWhiteSpace(text[at]))
            at++;
        return at < text.Length ? at : null;
    }

    [GeneratedRegex(@"^Line \d+:(?<column>\d+) (?<rest>[^\n]*)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Place();
}
