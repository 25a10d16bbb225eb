namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>Specifies which of an interpreter's operands are code.</summary>
internal enum CodeOperands
{
    None,

    /// <summary>The first operand, unless an option supplies the program.</summary>
    First,

    /// <summary>All operands except the first.</summary>
    Rest,

    All,

    /// <summary>All operands, joined with spaces into one text.</summary>
    Joined,
}

/// <summary>Describes a program that reads code from its arguments: which arguments are code, and how to pass a value safely.</summary>
/// <param name="Advice">A hint on passing a value safely. <c>{0}</c> is the template and <c>{1}</c> is the program.</param>
/// <param name="Code">Short options whose value is code.</param>
/// <param name="CodeOptions">Long options whose value is code.</param>
/// <param name="Files">Short options whose value is a script file.</param>
/// <param name="Values">Short options that take any other value.</param>
/// <param name="Attached">Short options whose value must be in the same word (<c>sed -i.bak</c>).</param>
/// <param name="ValueOptions">Long options that take any other value.</param>
/// <param name="PairOptions">Long options that take two values (<c>jq --arg name value</c>).</param>
/// <param name="Operands">The operands that are code.</param>
/// <param name="CodeAfter">A keyword after which the next operand is code (<c>redis-cli eval</c>).</param>
/// <param name="CodeIsFlag">
/// Whether the <paramref name="Code"/> options take no value and instead make the first operand code (<c>sh -c -e text</c>).
/// </param>
/// <param name="EndsAtCode">Whether everything after the code is data, as in Python.</param>
/// <param name="EndsAtOperand">Whether everything after the first operand is data or belongs to another program.</param>
/// <param name="PlusIsCode">Whether a word that starts with a plus sign is code (<c>vim +cmd</c>).</param>
/// <param name="ReadsStdin">Whether the program is read from standard input when no code or file is given.</param>
/// <param name="CustomParser">A parser for arguments that the other settings cannot describe.</param>
internal sealed record InterpreterSyntax(
    CodeLanguage Language, string Advice, string Code = "", string[]? CodeOptions = null, string Files = "", string Values = "", string Attached = "",
    string[]? ValueOptions = null, string[]? PairOptions = null, CodeOperands Operands = CodeOperands.None, string CodeAfter = "",
        bool CodeIsFlag = false,
    bool EndsAtCode = false, bool EndsAtOperand = false, bool PlusIsCode = false, bool ReadsStdin = false,
    Func<IReadOnlyList<ShellWord>, InterpreterArguments>? CustomParser = null)
{
    public string[] CodeOptions { get; } = CodeOptions ?? [];

    public string[] ValueOptions { get; } = ValueOptions ?? [];

    public string[] PairOptions { get; } = PairOptions ?? [];

    public InterpreterArguments ParseArguments(IReadOnlyList<ShellWord> arguments) => CustomParser?.Invoke(arguments)
        ?? new InterpreterArgumentParser(this, arguments).Parse();

    /// <summary>Returns whether the program would parse a word as an option that supplies code or a script file.</summary>
    public bool IsCodeOption(string word) =>
        word.Length > 1
            && ((word[0] == '-' && ParseOption(word) is { Kind: InterpreterOptionKind.Code or InterpreterOptionKind.File } or { IsFlag: true })
            || (word[0] == '+' && PlusIsCode));

    /// <summary>Determines an option's kind and the index in the word at which its value starts, or -1 if the value is the next word.</summary>
    internal ParsedInterpreterOption ParseOption(string text)
    {
        var equalsIndex = text.IndexOf('=', StringComparison.Ordinal);
        var name = equalsIndex < 0 ? text : text[..equalsIndex];
        var kind = MatchesLongOption(CodeOptions, name)
            ? InterpreterOptionKind.Code
            : MatchesLongOption(PairOptions, name) ? InterpreterOptionKind.Pair : MatchesLongOption(ValueOptions, name)
            ? InterpreterOptionKind.Value : InterpreterOptionKind.None;
        if (kind != InterpreterOptionKind.None)
            return new ParsedInterpreterOption(kind, equalsIndex < 0 ? -1 : equalsIndex + 1);
        return text[1] == '-' ? default : ParseShortOptions(text);
    }

    private ParsedInterpreterOption ParseShortOptions(string text)
    {
        var hasCodeFlag = false;
        for (var i = 1; i < text.Length; i++)
        {
            var letter = text[i];
            if (CodeIsFlag && Code.Contains(letter, StringComparison.Ordinal))
            {
                hasCodeFlag = true;
                continue;
            }

            if (Attached.Contains(letter, StringComparison.Ordinal))
                break;
            var kind = Code.Contains(letter, StringComparison.Ordinal) ? InterpreterOptionKind.Code
                : Files.Contains(letter, StringComparison.Ordinal) ? InterpreterOptionKind.File
                : Values.Contains(letter, StringComparison.Ordinal) ? InterpreterOptionKind.Value : InterpreterOptionKind.None;
            if (kind != InterpreterOptionKind.None)
                return new ParsedInterpreterOption(kind, i + 1 < text.Length && !CodeIsFlag ? i + 1 : -1, hasCodeFlag);
        }

        return new ParsedInterpreterOption(InterpreterOptionKind.None, 0, hasCodeFlag);
    }

    /// <summary>Accepts abbreviated long options, as <c>getopt_long</c> does.</summary>
    private static bool MatchesLongOption(string[] options, string name) =>
        options.Contains(name)
            || (name.Length > 3 && name.StartsWith("--", StringComparison.Ordinal)
            && Array.Exists(options, o => o.StartsWith(name, StringComparison.Ordinal)));
}

internal enum InterpreterOptionKind
{
    None,
    Code,
    File,
    Value,
    Pair,
}

/// <summary>A parsed interpreter option: its kind and the position of its value.</summary>
internal readonly record struct ParsedInterpreterOption(InterpreterOptionKind Kind, int ValueIndex, bool IsFlag = false);
