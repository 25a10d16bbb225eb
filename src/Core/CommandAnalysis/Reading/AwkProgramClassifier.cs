using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Classifies awk programs. The read-only subset has patterns, expressions, control statements, built-in text and math functions, and printing to
/// standard output or standard error.
/// </summary>
internal static class AwkProgramClassifier
{
    /// <summary>Built-in awk functions that have no side effects.</summary>
    public static readonly FrozenSet<string> PureFunctions = CreateSet(
        "length substr index split sub gsub gensub match sprintf tolower toupper int sqrt exp log sin cos atan2 rand srand asort asorti strftime "
        + "systime mktime strtonum fflush");

    private static readonly FrozenSet<string> Keywords = CreateSet(
        "BEGIN END if else while for do in break continue next nextfile exit delete print printf return");

    // In gawk, `getline` and `ARGV` can open a network connection, and `SYMTAB` gives access to `ARGV`.
    private static readonly FrozenSet<string> UnsupportedNames = CreateSet(
        "getline function func close switch case default BEGINFILE ENDFILE ARGV ARGC SYMTAB FUNCTAB and or xor compl lshift rshift patsplit "
        + "isarray typeof mkbool bindtextdomain dcgettext dcngettext extension");

    public static bool IsReservedName(string name) => PureFunctions.Contains(name) || Keywords.Contains(name) || UnsupportedNames.Contains(name);

    public static CodeEffect ClassifyArguments(ParsedCommandArguments parsed) =>
        parsed.Operands.FirstOrDefault() is { Dynamic: false, Text.Length: > 0 } program ? ClassifyProgram(program.Text) : CodeEffect.Mutating;

    public static CodeEffect ClassifyProgram(string program)
    {
        var tokens = new AwkTokenizer(program).Tokenize();
        if (tokens.Exists(t => t is { Kind: AwkTokenKind.Name, Text: "system" } or { Kind: AwkTokenKind.Symbol, Text: "|" or "@" })
            || RedirectsOutput(tokens))
            return CodeEffect.Mutating;
        if (tokens is [.., { Kind: AwkTokenKind.Ambiguous } rest])
            return MayHaveSideEffects(rest.Text, program) ? CodeEffect.Mutating : CodeEffect.Unproven;
        return tokens.Exists(t => t.Kind == AwkTokenKind.Name && UnsupportedNames.Contains(t.Text)) ? CodeEffect.Unproven : CodeEffect.ReadOnly;
    }

    /// <summary>Returns whether text that could not be tokenized may contain a <c>system</c> call, a pipe or a redirection.</summary>
    private static bool MayHaveSideEffects(string rest, string program) =>
        rest.Contains("system", StringComparison.Ordinal)
        || rest.Replace("||", "", StringComparison.Ordinal).AsSpan().IndexOfAny('|', '@') >= 0
        || (rest.Contains('>', StringComparison.Ordinal)
            && program.AsSpan(0, program.LastIndexOf('>')).Contains("print", StringComparison.Ordinal));

    /// <summary>In a print statement, a <c>&gt;</c> outside the statement's own parentheses redirects the output.</summary>
    private static bool RedirectsOutput(List<AwkToken> tokens)
    {
        var (depth, printDepth) = (0, (int?)null);
        for (var i = 0; i < tokens.Count; i++)
        {
            switch (tokens[i])
            {
                case { Kind: AwkTokenKind.Name, Text: "print" or "printf" }:
                    printDepth = depth;
                    break;
                case { Kind: AwkTokenKind.Symbol, Text: "(" or ")" }:
                    depth += tokens[i].Text == "(" ? 1 : -1;
                    printDepth = depth < printDepth ? null : printDepth;
                    break;
                case { Kind: AwkTokenKind.Symbol, Text: ">" or ">>" or ">=" } when depth == printDepth && !IsStandardStream(tokens, i + 1):
                    return true;
                case { Kind: AwkTokenKind.Symbol, Text: ";" or "}" }:
                case { Kind: AwkTokenKind.Newline } when depth == printDepth && EndsExpression(tokens[i - 1]):
                    printDepth = null;
                    break;
            }
        }

        return false;
    }

    /// <summary>After an operator or a comma, a statement continues on the next line.</summary>
    private static bool EndsExpression(AwkToken token) =>
        token is not ({ Kind: AwkTokenKind.Newline } or { Kind: AwkTokenKind.Symbol, Text: not (")" or "]" or "++" or "--") });

    /// <summary>
    /// Returns whether a redirection target is stdout or stderr. The statement must end after the name, or awk would concatenate the name
    /// with what follows.
    /// </summary>
    private static bool IsStandardStream(List<AwkToken> tokens, int index) =>
        index < tokens.Count && tokens[index] is { Kind: AwkTokenKind.StringLiteral, Text: "\"/dev/stderr\"" or "\"/dev/stdout\"" }
        && (index + 1 == tokens.Count || tokens[index + 1] is { Kind: AwkTokenKind.Newline } or { Kind: AwkTokenKind.Symbol, Text: ";" or "}" });

    private static FrozenSet<string> CreateSet(string words) => words.Split(' ').ToFrozenSet(StringComparer.Ordinal);
}
