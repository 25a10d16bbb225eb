using System.Text.RegularExpressions;
using Antlr4.Runtime;
using Antlr4.Runtime.Tree;
using Cel;

namespace Cavra.Actors.Runbooks.Expressions;

/// <summary>
/// A parsed condition in the Common Expression Language (CEL). Evaluation always terminates, has no side effects and cannot read the clock.
/// </summary>
internal sealed class CelExpression
{
    /// <summary>The maximum length of a condition, in characters.</summary>
    public const int MaxLength = 1000;

    // Each macro iterates over a list, so nested macros multiply the cost.
    private const int MaxMacros = 2;
    private const int MaxNestingDepth = 20;
    private readonly IParseTree _tree;
    private readonly CelProgram _program;

    private CelExpression(IParseTree tree, CelProgram program, ImmutableArray<IToken> tokens) => (_tree, _program, Tokens) = (tree, program, tokens);

    public ImmutableArray<IToken> Tokens { get; }

    /// <summary>Parses an expression. If the text is invalid, returns null and sets the error message and its column.</summary>
    public static CelExpression? Parse(string text, out string problem, out int column)
    {
        (problem, column) = ("", 1);
        if (FindInvalidCharacter(text) is { } invalidIndex)
        {
            var character = text[invalidIndex];
            (problem, column) = ($"Unexpected character {character}"
                + (character is '=' or '&' or '|' ? $"; use {character}{character}." : "."), invalidIndex + 1);
            return null;
        }

        if (text.Length > MaxLength || GetNestingDepth(text) > MaxNestingDepth)
        {
            problem = $"A condition can have at most {MaxLength} characters and {MaxNestingDepth} levels of nested brackets.";
            return null;
        }

        try
        {
            var tree = CelSyntax.Language.Parse(text);
            ImmutableArray<IToken> tokens = [.. CelSyntax.ListTokens(tree)];
            if (FindSkippedCharacter(text, tokens) is { } skippedIndex)
            {
                (problem, column) = ($"Unexpected character {text[skippedIndex]}.", skippedIndex + 1);
                return null;
            }

            if (tokens.Count(t => CelSyntax.Macros.Contains(t.Text)) > MaxMacros)
            {
                problem = $"A condition can contain at most {MaxMacros} list operations, such as all() or exists().";
                return null;
            }

            return new CelExpression(tree, CelProgram.Compile(tree), tokens);
        }
        catch (CelException error)
        {
            var positionMatch = ErrorPositionRegex.Match(error.Message);
            column = positionMatch.Success ? int.Parse(positionMatch.Groups["column"].ValueSpan) + 1 : 1;
            problem = $"Invalid condition: {(positionMatch.Success ? positionMatch.Groups["rest"].Value : error.Message)}";
            return null;
        }
    }

    /// <summary>Returns the tokens of an expression that is known to be valid.</summary>
    public static ImmutableArray<IToken> Tokenize(string text) => [.. CelSyntax.ListTokens(CelSyntax.Language.Parse(text))];

    /// <summary>Evaluates the condition. Returns null if it cannot be evaluated to true or false.</summary>
    /// <param name="variables">
    /// The variables by name. Integers are <c>long</c> and lists are arrays. Other values are strings, Booleans or nested dictionaries.
    /// </param>
    /// <param name="budget">The remaining cost budget of the request.</param>
    /// <param name="problem">The reason that evaluation failed, or null.</param>
    public bool? Evaluate(Dictionary<string, object?> variables, EvaluationBudget budget, out string? problem)
    {
        object? result = null;
        problem = "it does not evaluate to true or false";
        try
        {
            if (!budget.IsExceeded)
                result = _program.Evaluate(variables, budget);
        }
        catch (Exception error) when (CelSyntax.IsEvaluationError(error))
        {
            problem = error.Message;
        }

        problem = budget.IsExceeded ? EvaluationBudget.ExceededMessage : result is bool ? null : problem;
        return problem is null ? (bool?)result : null;
    }

    /// <summary>Returns an error message for a subexpression that can never be true, or null if there is none.</summary>
    /// <param name="findDomain">Returns the possible values of a dotted path, or null if they are unknown.</param>
    public string? FindImpossiblePart(Func<string, ValueDomain?> findDomain) => ImpossibleConditionAnalyzer.FindImpossiblePart(_tree, findDomain);

    /// <summary>
    /// Returns the index of the first unquoted character that is not valid in CEL, or null. The CEL lexer would silently skip such a
    /// character.
    /// </summary>
    private static int? FindInvalidCharacter(string text)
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

    private static int GetNestingDepth(string text)
    {
        var (depth, maxDepth) = (0, 0);
        foreach (var c in text)
        {
            depth += c is '(' or '[' or '{' ? 1 : c is ')' or ']' or '}' ? -1 : 0;
            maxDepth = Math.Max(maxDepth, depth);
        }

        return maxDepth;
    }

    /// <summary>
    /// Returns the index of the first character that the lexer silently skipped, or null. This prevents <c>a = b</c> from being parsed as
    /// <c>a b</c>.
    /// </summary>
    private static int? FindSkippedCharacter(string text, ImmutableArray<IToken> tokens)
    {
        var index = 0;
        foreach (var token in tokens)
        {
            while (index < token.StartIndex && char.IsWhiteSpace(text[index]))
                index++;
            if (index < token.StartIndex)
                return index;
            index = token.StopIndex + 1;
        }

        while (index < text.Length && char.IsWhiteSpace(text[index]))
            index++;
        return index < text.Length ? index : null;
    }

    private static BoundedRegex ErrorPositionRegex => field ??= new(@"^Line \d+:(?<column>\d+) (?<rest>[^\n]*)", RegexOptions.ExplicitCapture);
}
