using System.Buffers;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>
/// Parses the subset of shell syntax that dash and bash interpret identically, plus a few bash constructs in bash scripts. Throws
/// <see cref="UnsupportedShellException"/> for anything else. This file handles command lists and compound commands.
/// </summary>
internal sealed partial class StrictShellParser
{
    private static readonly SearchValues<char> Delimiters = SearchValues.Create(" \t\n;&|<>()");
    private static readonly string[] ClosingKeywords = ["then", "elif", "else", "fi", "do", "done", "esac", "}"];

    private readonly string _text;
    private readonly bool _isBash;
    private readonly StrictShellParseResult _script;
    private int _position;
    private int _depth;

    // The position of the text in the outermost script.
    private int _offset;

    // Variables that are assigned on every path to the current position.
    private ImmutableHashSet<string> _assigned = [];

    private StrictShellParser(string text, bool isBash, StrictShellParseResult script) => (_text, _isBash, _script) = (text, isBash, script);

    private char Current => Peek(0);

    public static StrictShellParseResult Parse(string text, bool isBash, bool allowsBracesInHereDocuments = false) =>
        PlanningScope.GetOrCompute(
            (text, isBash, allowsBracesInHereDocuments), () => ParseText(text, isBash, allowsBracesInHereDocuments), _ => 64L * text.Length);

    private static StrictShellParseResult ParseText(string text, bool isBash, bool allowsBracesInHereDocuments)
    {
        ThrowUnlessSupported(!text.Any(c => char.IsControl(c) && c is not ('\n' or '\t')), "a control character");
        var script = new StrictShellParseResult { AllowsBracesInHereDocuments = allowsBracesInHereDocuments };
        new StrictShellParser(text, isBash, script).ParseToEnd();
        return script;
    }

    private static void ThrowUnlessSupported([System.Diagnostics.CodeAnalysis.DoesNotReturnIf(false)] bool condition, string construct)
    {
        if (!condition)
            throw new UnsupportedShellException(construct);
    }

    private UnexpandedCommand? ParseToEnd()
    {
        var last = ParseCommandList();
        ThrowUnlessSupported(_position >= _text.Length && _pendingHeredocs.Count == 0, "unexpected shell syntax");
        return last;
    }

    /// <summary>Parses commands up to a closing keyword, a parenthesis, <c>;;</c> or the end of the text.</summary>
    /// <returns>The simple command that prints all of the list's output, or null.</returns>
    private UnexpandedCommand? ParseCommandList()
    {
        var pipelines = new List<UnexpandedCommand?>();
        ThrowUnlessSupported(++_depth <= ShellScriptParseState.MaxDepth, "deep nesting");
        for (SkipNewlines(); Current is not ('\0' or ')') && !IsAtText(";;") && !Array.Exists(ClosingKeywords, IsAtWord); SkipNewlines())
        {
            pipelines.Add(ParsePipeline(null));
            while (TryConsume("&&") || TryConsume("||"))
            {
                var joiner = Peek(-1) == '&' ? "&&" : "||";
                var firstStatement = _script.Statements.Count;
                SkipNewlines();
                pipelines.Add(ParseConditionally(() => ParsePipeline(joiner)));
                foreach (var statement in _script.Statements.Skip(firstStatement))
                    statement.Joiner ??= joiner;
            }

            ThrowUnlessSupported(Current != '&', "a background command");
            if (IsAtText(";;") || (!TryConsume(";") && Current != '\n'))
                break;
        }

        _depth--;
        return pipelines is [var only] ? only : null;
    }

    /// <summary>Parses a part that may not run, or that runs in a subshell. Later commands cannot rely on its assignments.</summary>
    private UnexpandedCommand? ParseConditionally(Func<UnexpandedCommand?> parse)
    {
        var assignedBefore = _assigned;
        var last = parse();
        _assigned = assignedBefore;
        return last;
    }

    /// <summary>Parses a pipeline and returns its last command if that is a simple one.</summary>
    private UnexpandedCommand? ParsePipeline(string? joiner)
    {
        var start = _offset + _position;
        var firstStatement = _script.Statements.Count;
        var hasPipe = false;
        TryConsumeWord("!");
        var assignedBefore = _assigned;
        var producer = ParseCommand();
        while (!IsAtText("||") && TryConsume("|"))
        {
            hasPipe = true;
            _script.Statements[^1].IsPiped = true;
            _assigned = assignedBefore;
            SkipNewlines();
            var (firstCommand, input) = (_script.Commands.Count, PrintsNoData(producer) ? StdinSource.Empty : StdinSource.Data);
            var consumer = ParseCommand();
            _script.Statements[^1].IsPiped = true;
            // A substitution in the command's words could read a part of the input first.
            consumer?.Producer = _script.Commands.Count == firstCommand + 1 ? producer : null;
            producer = consumer;
            SetStdinSource(firstCommand, input);
            _assigned = assignedBefore;
        }

        _script.Pipelines.Add(new(start, _offset + _position, joiner, _depth, _script.Statements[firstStatement..], hasPipe));
        return producer;
    }

    /// <summary>
    /// Returns whether a command writes nothing meaningful to a pipe. A line that contains only <c>Q</c> makes <c>openssl s_client</c> quit
    /// and is not sent.
    /// </summary>
    private static bool PrintsNoData(UnexpandedCommand? command) =>
        command?.Words.Select(w => w.Literal).ToList() is ["echo" or "true" or ":"] or ["echo", "" or "-n" or "Q"];

    private void SetStdinSource(int firstCommand, StdinSource input)
    {
        foreach (var command in _script.Commands.Skip(firstCommand).Where(c => c.Input == StdinSource.Step))
            command.Input = input;
    }

    /// <summary>Parses one command and returns it if it is a simple one.</summary>
    private UnexpandedCommand? ParseCommand()
    {
        SkipBlanks();
        var (firstCommand, assignedBefore) = (_script.Commands.Count, _assigned);
        var statement = new ShellStatement { IsNested = _depth > 1 };
        var firstStatement = _script.Statements.Count;
        _script.HasLoop |= IsAtWord("for") || IsAtWord("while") || IsAtWord("until");
        if (!TryParseCompoundCommand())
        {
            statement.Command = ParseSimpleCommand(statement);
            _script.Statements.Add(statement);
            return statement.Command;
        }

        statement.IsCompound = true;
        _script.Statements.Insert(firstStatement, statement);
        _assigned = assignedBefore;
        var input = StdinSource.Step;
        for (SkipBlanks(); IsAtRedirect(); SkipBlanks())
            ParseRedirect(statement, ref input);
        SetStdinSource(firstCommand, input);
        return null;
    }

    private bool TryParseCompoundCommand()
    {
        ThrowUnlessSupported(!IsAtText("(("), "an arithmetic command");
        ThrowUnlessSupported(!IsAtWord("function"), "a function definition");
        if (TryConsume("("))
        {
            ParseCommandList();
            ThrowUnlessSupported(TryConsume(")"), "an unclosed parenthesis");
        }
        else if (TryConsumeWord("{"))
            ParseListUntil("}");
        else if (TryConsumeWord("if"))
            ParseIf();
        else if (TryConsumeWord("while") || TryConsumeWord("until"))
        {
            ParseListUntil("do");
            ParseListUntil("done");
        }
        else if (TryConsumeWord("for"))
            ParseFor();
        else if (TryConsumeWord("case"))
            ParseCase();
        else if (_isBash && TryConsumeWord("[["))
            ParseBashTest();
        else
            return false;
        return true;
    }

    private void ParseListUntil(string keyword)
    {
        ParseCommandList();
        ThrowUnlessSupported(TryConsumeWord(keyword), $"a missing {keyword}");
    }

    private void ParseIf()
    {
        do
        {
            ParseListUntil("then");
            ParseConditionally(ParseCommandList);
        }
        while (TryConsumeWord("elif"));

        if (TryConsumeWord("else"))
            ParseCommandList();
        ThrowUnlessSupported(TryConsumeWord("fi"), "a missing fi");
    }

    private void ParseFor()
    {
        SkipBlanks();
        var name = ReadVariableName();
        ThrowUnlessSupported(name.Length > 0 && Current is ' ' or '\t' && TryConsumeWord("in"), "a for loop without a word list");
        for (SkipBlanks(); Current is not (';' or '\n'); SkipBlanks())
            _script.Assignments.Add(new ShellVariableAssignment(name, ParseWord(), IsList: true));
        TryConsume(";");
        SkipNewlines();
        ThrowUnlessSupported(TryConsumeWord("do"), "a missing do");
        // The variable must be checked even if the list is empty.
        _script.Assignments.Add(new ShellVariableAssignment(name, new UnexpandedWord([]), IsList: true));
        _assigned = _assigned.Add(name);
        ParseListUntil("done");
    }

    private void ParseCase()
    {
        SkipBlanks();
        ParseWord();
        SkipNewlines();
        ThrowUnlessSupported(TryConsumeWord("in"), "a case statement without the 'in' keyword");
        for (SkipNewlines(); !TryConsumeWord("esac"); SkipNewlines())
        {
            TryConsume("(");
            do
            {
                SkipBlanks();
                ParseWord();
            }
            while (TryConsume("|"));

            ThrowUnlessSupported(TryConsume(")"), "an unclosed case pattern");
            ParseConditionally(ParseCommandList);
            ThrowUnlessSupported(TryConsume(";;") || IsAtWord("esac"), "an unclosed case item");
        }
    }

    /// <summary>Parses <c>[[ ... ]]</c>. Bash evaluates the operands of numeric comparisons and of <c>-v</c> as arithmetic.</summary>
    private void ParseBashTest()
    {
        var words = new List<UnexpandedWord>();
        while (!TryConsumeWord("]]"))
        {
            if (!TryConsume("&&") && !TryConsume("||"))
                words.Add(ParseWord());
        }

        for (var i = 0; i < words.Count; i++)
        {
            ThrowUnlessSupported(words[i].Literal is not ("-v" or "-R"), "the -v or -R test operator");
            if (words[i].Literal is "-eq" or "-ne" or "-lt" or "-le" or "-gt" or "-ge")
                _script.ArithmeticOperands.AddRange(words.Skip(i - 1).Take(3).Where((_, index) => index != 1));
        }
    }

    private char Peek(int offset) => _position + offset >= 0 && _position + offset < _text.Length ? _text[_position + offset] : '\0';

    private static bool IsDelimiter(char c) => c == '\0' || Delimiters.Contains(c);

    private bool IsAtText(string text) => _text.AsSpan(_position).StartsWith(text, StringComparison.Ordinal);

    private bool IsAtWord(string word) => IsAtText(word) && IsDelimiter(Peek(word.Length));

    private bool TryConsume(string symbol)
    {
        SkipBlanks();
        if (!IsAtText(symbol))
            return false;
        _position += symbol.Length;
        return true;
    }

    private bool TryConsumeWord(string word)
    {
        SkipBlanks();
        return IsAtWord(word) && TryConsume(word);
    }

    /// <summary>Skips blanks, line continuations and a comment.</summary>
    private void SkipBlanks()
    {
        while (true)
        {
            if (Current is ' ' or '\t')
            {
                _position++;
            }
            else if (IsAtText("\\\n"))
            {
                // A line continuation between two characters joins them into one token.
                ThrowUnlessSupported(Peek(-1) is ' ' or '\t' || Peek(2) is ' ' or '\t'
                    || (Peek(-1) is '|' or '&' or ';' && char.IsAsciiLetter(Peek(2))),
                    "a line continuation inside a word");
                _position += 2;
            }
            else if (Current == '#' && IsDelimiter(Peek(-1)))
            {
                _position = _text.IndexOf('\n', _position) is var end and >= 0 ? end : _text.Length;
            }
            else
            {
                return;
            }
        }
    }

    private void SkipNewlines()
    {
        while (TryConsume("\n"))
            SkipHereDocuments();
    }
}
