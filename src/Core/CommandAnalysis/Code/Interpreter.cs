namespace Cavra.Actors.CommandAnalysis.Code;

/// <summary>Which operands of an interpreter are code.</summary>
internal enum CodeOperands
{
    None,

    /// <summary>The first one, unless an option gives the program.</summary>
    First,

    /// <summary>All but the first one.</summary>
    Rest,

    All,

    /// <summary>All of them, joined by blanks into one text.</summary>
    Joined,
}

/// <summary>A row of the table of programs that read code from an argument: where the code stands, and how a value gets in safely.</summary>
/// <param name="Language">What the code is.</param>
/// <param name="Advice">The safe way; <c>{0}</c> stands for the template, <c>{1}</c> for the program.</param>
/// <param name="Code">Letters whose value is code.</param>
/// <param name="CodeOptions">Long names whose value is code.</param>
/// <param name="Files">Letters whose value is a file with the program.</param>
/// <param name="Values">Letters with any other value.</param>
/// <param name="Attached">Letters whose value can only stand in the same word (<c>sed -i.bak</c>).</param>
/// <param name="ValueOptions">Long names with any other value.</param>
/// <param name="PairOptions">Long names with two values (<c>jq --arg name value</c>).</param>
/// <param name="Operands">Operands that are code.</param>
/// <param name="CodeAfter">A word after which the next operand is code (<c>redis-cli eval</c>).</param>
/// <param name="CodeIsFlag">The letters of <paramref name="Code"/> take no value but make the first operand code (<c>sh -c -e text</c>).</param>
/// <param name="EndsAtCode">Everything behind the code is data (Python).</param>
/// <param name="EndsAtOperand">Everything behind the first operand is data or another program's.</param>
/// <param name="PlusIsCode">A word that starts with a plus is code (<c>vim +cmd</c>).</param>
/// <param name="ReadsInput">Without code and file it reads its program from the standard input.</param>
/// <param name="Custom">Reads the arguments where options and operands do not describe them.</param>
internal sealed record Interpreter(
    CodeLanguage Language, string Advice, string Code = "", string[]? CodeOptions = null, string Files = "", string Values = "", string Attached = "",
    string[]? ValueOptions = null, string[]? PairOptions = null, CodeOperands Operands = CodeOperands.None, string CodeAfter = "",
        bool CodeIsFlag = false,
    bool EndsAtCode = false, bool EndsAtOperand = false, bool PlusIsCode = false, bool ReadsInput = false,
    Func<IReadOnlyList<ShellWord>, InterpreterArguments>? Custom = null)
{
    public string[] CodeOptions { get; } = CodeOptions ?? [];

    public string[] ValueOptions { get; } = ValueOptions ?? [];

    public string[] PairOptions { get; } = PairOptions ?? [];

    /// <summary>Takes the arguments apart.</summary>
    public InterpreterArguments Read(IReadOnlyList<ShellWord> arguments) => Custom?.Invoke(arguments)
        ?? new InterpreterReader(this, arguments).Read();

    /// <summary>Whether the program would read a word as an option that brings code along.</summary>
    public bool TakesAsCode(string word) =>
        word.Length > 1 && ((word[0] == '-' && Option(word) is { Kind: OptionKind.Code or OptionKind.File } or { IsFlag: true })
            || (word[0] == '+' && PlusIsCode));

    /// <summary>What an option is and where in the word its value starts; -1 when that is the next word.</summary>
    internal OptionWord Option(string text)
    {
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        var name = equals < 0 ? text : text[..equals];
        var kind = Names(CodeOptions, name) ? OptionKind.Code : Names(PairOptions, name) ? OptionKind.Pair : Names(ValueOptions, name)
            ? OptionKind.Value : OptionKind.None;
        if (kind != OptionKind.None)
            return new OptionWord(kind, equals < 0 ? -1 : equals + 1);
        return text[1] == '-' ? default : Letters(text);
    }

    private OptionWord Letters(string text)
    {
        var flag = false;
        for (var i = 1; i < text.Length; i++)
        {
            var letter = text[i];
            if (CodeIsFlag && Code.Contains(letter, StringComparison.Ordinal))
            {
                flag = true;
                continue;
            }

            if (Attached.Contains(letter, StringComparison.Ordinal))
                break;
            var kind = Code.Contains(letter, StringComparison.Ordinal) ? OptionKind.Code
                : Files.Contains(letter, StringComparison.Ordinal) ? OptionKind.File
                : Values.Contains(letter, StringComparison.Ordinal) ? OptionKind.Value : OptionKind.None;
            if (kind != OptionKind.None)
                return new OptionWord(kind, i + 1 < text.Length && !CodeIsFlag ? i + 1 : -1, flag);
        }

        return new OptionWord(OptionKind.None, 0, flag);
    }

    /// <summary>Long names may be abbreviated, as getopt_long takes them.</summary>
    private static bool Names(string[] options, string name) =>
        options.Contains(name)
            || (name.Length > 3 && name.StartsWith("--", StringComparison.Ordinal)
            && Array.Exists(options, o => o.StartsWith(name, StringComparison.Ordinal)));
}

internal enum OptionKind
{
    None,
    Code,
    File,
    Value,
    Pair,
}

/// <summary>One option as a program reads it.</summary>
internal readonly record struct OptionWord(OptionKind Kind, int ValueAt, bool IsFlag = false);
