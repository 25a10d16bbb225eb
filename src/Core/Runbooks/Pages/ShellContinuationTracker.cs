using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Follows a script line by line, as an interactive shell does, to tell whether the next line continues the current command. Unlike the
/// parser that policy uses, it accepts any text, because code blocks also contain placeholders and sample output.
/// </summary>
internal sealed class ShellContinuationTracker
{
    private const char CompoundCommand = 'c';

    // The open quotes, parentheses and compound commands.
    private readonly Stack<char> _open = new();
    private readonly Queue<string> _hereDocumentDelimiters = new();
    private bool _isInHereDocument;
    private bool _endsWithOperator;
    private bool _isAtCommandStart = true;

    public bool EndsWithBackslash { get; private set; }

    /// <summary>Whether a shell would wait for another line before it runs anything.</summary>
    public bool IsIncomplete => _open.Count > 0 || _hereDocumentDelimiters.Count > 0 || _endsWithOperator || EndsWithBackslash;

    public void ReadLine(string line)
    {
        if (_isInHereDocument)
        {
            if (line.TrimStart('\t') == _hereDocumentDelimiters.Peek())
                _hereDocumentDelimiters.Dequeue();
            _isInHereDocument = _hereDocumentDelimiters.Count > 0;
            return;
        }

        _isAtCommandStart |= !EndsWithBackslash;
        EndsWithBackslash = false;
        for (var i = 0; i < line.Length;)
            i += ReadToken(line, i);
        _isInHereDocument = _hereDocumentDelimiters.Count > 0 && !EndsWithBackslash && GetInnermost() is not ('\'' or '"');
    }

    private char GetInnermost() => _open.TryPeek(out var innermost) ? innermost : '\0';

    /// <summary>Reads the token at an index and returns its length.</summary>
    private int ReadToken(string line, int index)
    {
        var (character, innermost, rest) = (line[index], GetInnermost(), line.Length - index);
        if (character is '\'' or '"' or '`' && character == innermost)
        {
            _open.Pop();
            return 1;
        }

        if (innermost == '\'' || character is ' ' or '\t')
            return 1;
        if (character == '\\')
        {
            EndsWithBackslash = rest == 1;
            return 2;
        }

        if (innermost != '"')
            return character == '#' && (index == 0 || line[index - 1] is ' ' or '\t' or ';') ? rest : ReadUnquotedToken(line, index);
        if (!line.AsSpan(index).StartsWith("$("))
            return 1;
        _open.Push('(');
        return 2;
    }

    private int ReadUnquotedToken(string line, int index)
    {
        var match = TokenRegex.Match(line, index);
        var (token, wasAtCommandStart) = (match.Value, _isAtCommandStart);
        _endsWithOperator = token is "|" or "||" or "&&";
        _isAtCommandStart = token is "|" or "||" or "&&" or "&" or ";" or "(" or ")" or "{"
            || (wasAtCommandStart && token is "if" or "then" or "else" or "elif" or "while" or "until" or "do" or "!" or "time");
        if (match.Groups["delimiter"].Success)
            _hereDocumentDelimiters.Enqueue(match.Groups["delimiter"].Value);
        else if (token is "'" or "\"" or "`" or "(")
            _open.Push(token[0]);
        else if (wasAtCommandStart && token is "if" or "for" or "while" or "until" or "case" or "select" or "{")
            _open.Push(CompoundCommand);
        else if (GetInnermost() == '(' ? token == ")" : GetInnermost() == CompoundCommand && wasAtCommandStart && token is "fi" or "done" or "esac" or "}")
            _open.Pop();
        return token.Length;
    }

    private static BoundedRegex TokenRegex => field ??= new(
        """\G(<<<|<<-?[ \t]*(?<quote>['"]?)\\?(?<delimiter>[A-Za-z_][\w.-]*)\k<quote>|&&|\|\||[^\s'"`\\()|&;<]+|.)""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline);
}
