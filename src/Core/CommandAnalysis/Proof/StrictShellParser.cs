using System.Buffers;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>
/// Parses the subset of shell syntax that dash and bash interpret identically, plus a few bash constructs in bash scripts. Throws
/// <see cref="UnsupportedShellException"/> for anything else. This file handles command lists and compound commands.
/// </summary>
internal sealed partial class StrictShellParser
{
    private static readonly SearchValues<char> Delimiters = SearchValues.Create(" \t\n;&|<>()");
    private static readonly string[] Closers = ["then", "elif", "else", "fi", "do", "done", "esac", "}"];

    private readonly string _text;
    private readonly bool _isBash;
    private readonly StrictScript _script;
    private int _at;
    private int _depth;

    // Variables that are assigned on every path to the current position.
    private ImmutableHashSet<string> _assigned = [];

    private StrictShellParser(string text, bool isBash, StrictScript script) => (_text, _isBash, _script) = (text, isBash, script);

    private char Current => Peek(0);

    public static StrictScript Parse(string text, bool isBash)
    {
        Require(!text.Any(c => char.IsControl(c) && c is not ('\n' or '\t')), "a control character");
        var script = new StrictScript();
        new StrictShellParser(text, isBash, script).ParseAll();
        return script;
    }

    private static void Require([System.Diagnostics.CodeAnalysis.DoesNotReturnIf(false)] bool condition, string construct)
    {
        if (!condition)
            throw new UnsupportedShellException(construct);
    }

    private void ParseAll()
    {
        ParseList();
        Require(_at >= _text.Length && _documents.Count == 0, "unexpected shell syntax");
    }

    /// <summary>Parses commands up to a closing keyword, a parenthesis, <c>;;</c> or the end of the text.</summary>
    private void ParseList()
    {
        Require(++_depth <= ScriptState.MaxDepth, "deep nesting");
        for (SkipLines(); Current is not ('\0' or ')') && !IsAt(";;") && !Array.Exists(Closers, IsAtWord); SkipLines())
        {
            ParsePipeline();
            while (Take("&&") || Take("||"))
            {
                SkipLines();
                ParseConditionally(ParsePipeline);
            }

            Require(Current != '&', "a background command");
            if (IsAt(";;") || (!Take(";") && Current != '\n'))
                break;
        }

        _depth--;
    }

    /// <summary>Parses a part that may not run, or that runs in a subshell. Later commands cannot rely on its assignments.</summary>
    private void ParseConditionally(Action parse)
    {
        var before = _assigned;
        parse();
        _assigned = before;
    }

    private void ParsePipeline()
    {
        TakeWord("!");
        var before = _assigned;
        var producer = ParseCommand();
        while (!IsAt("||") && Take("|"))
        {
            _assigned = before;
            SkipLines();
            var (first, input) = (_script.Commands.Count, PrintsNoData(producer) ? InputSource.Empty : InputSource.Data);
            producer = ParseCommand();
            SetInput(first, input);
            _assigned = before;
        }
    }

    /// <summary>
    /// Returns whether a command writes nothing meaningful to a pipe. A line that contains only <c>Q</c> makes <c>openssl s_client</c> quit
    /// and is not sent.
    /// </summary>
    private static bool PrintsNoData(StrictCommand? command) =>
        command?.Words.Select(w => w.Literal).ToList() is ["echo" or "true" or ":"] or ["echo", "" or "-n" or "Q"];

    private void SetInput(int first, InputSource input)
    {
        foreach (var command in _script.Commands.Skip(first).Where(c => c.Input == InputSource.Step))
            command.Input = input;
    }

    /// <summary>Parses one command and returns it if it is a simple one.</summary>
    private StrictCommand? ParseCommand()
    {
        SkipBlanks();
        var (first, before) = (_script.Commands.Count, _assigned);
        if (!TryParseCompound())
            return ParseSimpleCommand();
        _assigned = before;
        var input = InputSource.Step;
        for (SkipBlanks(); IsAtRedirect(); SkipBlanks())
            ParseRedirect(ref input);
        SetInput(first, input);
        return null;
    }

    private bool TryParseCompound()
    {
        Require(!IsAt("(("), "an arithmetic command");
        Require(!IsAtWord("function"), "a function definition");
        if (Take("("))
        {
            ParseList();
            Require(Take(")"), "an unclosed parenthesis");
        }
        else if (TakeWord("{"))
            ParseListUntil("}");
        else if (TakeWord("if"))
            ParseIf();
        else if (TakeWord("while") || TakeWord("until"))
        {
            ParseListUntil("do");
            ParseListUntil("done");
        }
        else if (TakeWord("for"))
            ParseFor();
        else if (TakeWord("case"))
            ParseCase();
        else if (_isBash && TakeWord("[["))
            ParseBashTest();
        else
            return false;
        return true;
    }

    private void ParseListUntil(string keyword)
    {
        ParseList();
        Require(TakeWord(keyword), $"a missing {keyword}");
    }

    private void ParseIf()
    {
        do
        {
            ParseListUntil("then");
            ParseConditionally(ParseList);
        }
        while (TakeWord("elif"));

        if (TakeWord("else"))
            ParseList();
        Require(TakeWord("fi"), "a missing fi");
    }

    private void ParseFor()
    {
        SkipBlanks();
        var name = ReadName();
        Require(name.Length > 0 && Current is ' ' or '\t' && TakeWord("in"), "a for loop without a word list");
        for (SkipBlanks(); Current is not (';' or '\n'); SkipBlanks())
            _script.Assignments.Add(new StrictAssignment(name, ParseWord(), IsList: true));
        Take(";");
        SkipLines();
        Require(TakeWord("do"), "a missing do");
        // The variable must be checked even if the list is empty.
        _script.Assignments.Add(new StrictAssignment(name, new StrictWord([]), IsList: true));
        _assigned = _assigned.Add(name);
        ParseListUntil("done");
    }

    private void ParseCase()
    {
        SkipBlanks();
        ParseWord();
        SkipLines();
        Require(TakeWord("in"), "a case without in");
        for (SkipLines(); !TakeWord("esac"); SkipLines())
        {
            Take("(");
            do
            {
                SkipBlanks();
                ParseWord();
            }
            while (Take("|"));

            Require(Take(")"), "an unclosed case pattern");
            ParseConditionally(ParseList);
            Require(Take(";;") || IsAtWord("esac"), "an unclosed case item");
        }
    }

    /// <summary>Parses <c>[[ ... ]]</c>. Bash evaluates the operands of numeric comparisons and of <c>-v</c> as arithmetic.</summary>
    private void ParseBashTest()
    {
        var words = new List<StrictWord>();
        while (!TakeWord("]]"))
        {
            if (!Take("&&") && !Take("||"))
                words.Add(ParseWord());
        }

        for (var i = 0; i < words.Count; i++)
        {
            Require(words[i].Literal is not ("-v" or "-R"), "a test of a variable name");
            if (words[i].Literal is "-eq" or "-ne" or "-lt" or "-le" or "-gt" or "-ge")
                _script.Numbers.AddRange(words.Skip(i - 1).Take(3).Where((_, index) => index != 1));
        }
    }

    private char Peek(int offset) => _at + offset >= 0 && _at + offset < _text.Length ? _text[_at + offset] : '\0';

    private static bool IsDelimiter(char c) => c == '\0' || Delimiters.Contains(c);

    private bool IsAt(string text) => _text.AsSpan(_at).StartsWith(text, StringComparison.Ordinal);

    private bool IsAtWord(string word) => IsAt(word) && IsDelimiter(Peek(word.Length));

    private bool Take(string symbol)
    {
        SkipBlanks();
        if (!IsAt(symbol))
            return false;
        _at += symbol.Length;
        return true;
    }

    private bool TakeWord(string word)
    {
        SkipBlanks();
        return IsAtWord(word) && Take(word);
    }

    /// <summary>Skips blanks, line continuations and a comment.</summary>
    private void SkipBlanks()
    {
        while (true)
        {
            if (Current is ' ' or '\t')
            {
                _at++;
            }
            else if (IsAt("\\\n"))
            {
                // A line continuation between two characters joins them into one token.
                Require(Peek(-1) is ' ' or '\t' || Peek(2) is ' ' or '\t' || (Peek(-1) is '|' or '&' or ';' && char.IsAsciiLetter(Peek(2))),
                    "a line continuation inside a word");
                _at += 2;
            }
            else if (Current == '#' && IsDelimiter(Peek(-1)))
            {
                _at = _text.IndexOf('\n', _at) is var end and >= 0 ? end : _text.Length;
            }
            else
            {
                return;
            }
        }
    }

    private void SkipLines()
    {
        while (Take("\n"))
            SkipHereDocuments();
    }
}
