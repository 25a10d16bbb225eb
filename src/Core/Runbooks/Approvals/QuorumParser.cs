using System.Diagnostics.CodeAnalysis;
using Cavra.Actors.OnCall;

namespace Cavra.Actors.Runbooks.Approvals;

/// <summary>Parses a quorum expression into a list of alternatives, each of which is a list of clauses.</summary>
internal sealed class QuorumParser
{
    private readonly List<string> _tokens;
    private int _position;

    private QuorumParser(List<string> tokens) => _tokens = tokens;

    public static bool TryParse(string? text, [NotNullWhen(true)] out QuorumExpression? expression, [NotNullWhen(false)] out string? problem)
    {
        expression = null;
        if (string.IsNullOrWhiteSpace(text) || text.Length > QuorumExpression.MaxLength)
        {
            problem = $"An approval rule must be 1 to {QuorumExpression.MaxLength} characters long. Example: 1 of sre and 1 of dba.";
            return false;
        }

        try
        {
            var parser = new QuorumParser(Tokenize(text));
            var alternatives = parser.ParseOrExpression(0);
            if (parser._position < parser._tokens.Count)
                throw new FormatException($"Unexpected {parser._tokens[parser._position]} in the approval rule.");
            expression = new QuorumExpression(FormatNormalizedText(parser._tokens), alternatives);
            problem = null;
            return true;
        }
        catch (FormatException error)
        {
            problem = error.Message;
            return false;
        }
    }

    private ImmutableArray<ImmutableArray<QuorumClause>> ParseOrExpression(int depth)
    {
        var alternatives = ParseAndExpression(depth);
        while (TryConsumeToken("or"))
            alternatives = EnsureWithinLimits(alternatives.AddRange(ParseAndExpression(depth)));
        return alternatives;
    }

    private ImmutableArray<ImmutableArray<QuorumClause>> ParseAndExpression(int depth)
    {
        var alternatives = ParsePrimaryExpression(depth);
        while (TryConsumeToken("and"))
        {
            var right = ParsePrimaryExpression(depth);
            if (alternatives.Length * right.Length > QuorumExpression.MaxAlternatives)
                throw new FormatException($"The approval rule is too complex: it can be met by more than {QuorumExpression.MaxAlternatives} "
                    + "combinations of approver groups. Use fewer 'or' clauses.");
            alternatives = EnsureWithinLimits([.. alternatives.SelectMany(_ => right, (a, b) => MergeClauses(a, b))]);
        }

        return alternatives;
    }

    /// <summary>
    /// Combines the clauses on both sides of an <c>and</c>. Counts for the same role are added, because different people must fill each
    /// slot.
    /// </summary>
    private static ImmutableArray<QuorumClause> MergeClauses(ImmutableArray<QuorumClause> left, ImmutableArray<QuorumClause> right) =>
        [.. left.Concat(right).GroupBy(c => c.Role, StringComparer.Ordinal).Select(g => new QuorumClause(g.Sum(c => c.Count), g.Key))];

    private ImmutableArray<ImmutableArray<QuorumClause>> ParsePrimaryExpression(int depth)
    {
        if (depth > 16)
            throw new FormatException("The approval rule has too many levels of nested parentheses.");
        if (TryConsumeToken("("))
        {
            var inner = ParseOrExpression(depth + 1);
            if (!TryConsumeToken(")"))
                throw new FormatException("The approval rule is missing a closing parenthesis.");
            return inner;
        }

        var number = ReadToken("a number");
        if (!int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            || count is < 1 or > QuorumExpression.MaxPeoplePerClause)
            throw new FormatException($"{number} is not a valid number of approvers. Use a number from 1 to {QuorumExpression.MaxPeoplePerClause}.");
        if (!TryConsumeToken("of"))
            throw new FormatException($"Expected 'of' and a role after {number}, for example: {number} of approver.");
        var role = ReadToken("a role or group");
        if (role is "of" or "and" or "or" or "(" or ")" || !role.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or ':' or '/'))
            throw new FormatException($"{role} is not a valid role or group name.");
        if (role == OnCallRole.Keyword && TryConsumeToken("("))
        {
            role = OnCallRole.ForSchedule(ReadToken("the name of an on-call schedule"));
            if (!TryConsumeToken(")"))
                throw new FormatException($"Expected a closing parenthesis after {role[..^1]}.");
        }

        return [[new QuorumClause(count, role)]];
    }

    private static ImmutableArray<ImmutableArray<QuorumClause>> EnsureWithinLimits(ImmutableArray<ImmutableArray<QuorumClause>> alternatives)
    {
        if (alternatives.Length > QuorumExpression.MaxAlternatives || alternatives.Any(a => a.Length > QuorumExpression.MaxClauses))
            throw new FormatException("The approval rule is too complex. Use fewer 'and' and 'or' clauses.");
        return alternatives;
    }

    private string ReadToken(string expected) =>
        _position < _tokens.Count ? _tokens[_position++] : throw new FormatException($"The approval rule is incomplete: expected {expected}.");

    private bool TryConsumeToken(string token)
    {
        if (_position >= _tokens.Count || _tokens[_position] != token)
            return false;
        _position++;
        return true;
    }

    private static List<string> Tokenize(string text)
    {
        var spaced = text.Replace("(", " ( ", StringComparison.Ordinal).Replace(")", " ) ", StringComparison.Ordinal);
        return [.. spaced.Split((char[])[' ', '\t', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries)
            .Select(t => t.ToLowerInvariant() is "and" or "or" or "of" ? t.ToLowerInvariant() : t)];
    }

    private static string FormatNormalizedText(List<string> tokens) =>
        string.Join(' ', tokens).Replace("( ", "(", StringComparison.Ordinal).Replace(" )", ")", StringComparison.Ordinal)
            .Replace($" {OnCallRole.Keyword} (", $" {OnCallRole.Keyword}(", StringComparison.Ordinal);
}
