using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>The shell builtins that a read-only script may use, and their arguments. The parser handles export, read and unset.</summary>
internal static class ReadOnlyBuiltinRules
{
    /// <summary>Builtins and keywords that can change what later words of the script mean.</summary>
    private static readonly FrozenSet<string> StatefulBuiltins = (
        ". alias bind break builtin command compgen complete continue coproc declare enable eval exec exit export fc function getopts hash "
        + "history jobs let local mapfile printf read readarray readonly return select set shift shopt source test [ trap typeset unalias unset wait"
    ).Split(' ').ToFrozenSet(StringComparer.Ordinal);

    public static bool CanChangeShellState(string name) => StatefulBuiltins.Contains(name);

    /// <summary>Returns whether a builtin is read-only with these arguments, or null if the name has no rule here.</summary>
    public static bool? IsReadOnlyCall(string name, IReadOnlyList<ShellWord> arguments) => name switch
    {
        ":" or "cd" or "type" => true,
        "wait" or "times" => arguments.Count == 0,
        "exit" => arguments is [] or [{ Splits: false }],
        "break" or "continue" => arguments is [] or [{ Dynamic: false, Text: "1" or "2" or "3" }],
        "umask" => arguments.All(a => !a.Dynamic),
        "set" => IsSafeSetCall(arguments),
        "printf" => IsSafePrintfCall(arguments),
        "test" or "[" => IsSafeTestCall(arguments),
        _ => null,
    };

    /// <summary>
    /// Allows only harmless <c>set</c> options. Rejects positional parameters, and <c>-a</c> and <c>-k</c>, which export variables.
    /// </summary>
    private static bool IsSafeSetCall(IReadOnlyList<ShellWord> arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            if (arguments[i] is not { Dynamic: false, Text: ['-' or '+', _, ..] text })
                return false;
            var hasName = text[^1] == 'o';
            if (text[1..^(hasName ? 1 : 0)].Any(c => c is not ('e' or 'u' or 'x' or 'v' or 'f' or 'E')))
                return false;
            if (hasName && (++i == arguments.Count
                || arguments[i] is not { Dynamic: false, Text: "errexit" or "nounset" or "pipefail" or "xtrace" or "noglob" or "errtrace" }))
                return false;
        }

        return true;
    }

    /// <summary>Rejects <c>printf -v NAME</c> and the <c>%n</c> conversion, which assign variables in bash.</summary>
    private static bool IsSafePrintfCall(IReadOnlyList<ShellWord> arguments)
    {
        var words = arguments is [{ Dynamic: false, Text: "--" }, ..] ? [.. arguments.Skip(1)] : arguments;
        if (words is not [{ Splits: false } format, ..] || (words.Count == arguments.Count && ReadOnlyProgramRule.MayBeOption(format)))
            return false;
        return format.Dynamic ? words.Count == 1
            : !format.Text.Split('%').Skip(1).Any(rest => rest.TrimStart("#'-+ 0123456789.*hjlLtz".ToCharArray()).StartsWith('n'));
    }

    /// <summary>Rejects <c>test -v 'a[$(cmd)]'</c>, because bash evaluates the subscript.</summary>
    private static bool IsSafeTestCall(IReadOnlyList<ShellWord> arguments) =>
        !arguments.Any(a => a.Splits) && !arguments.Zip(arguments.Skip(1)).Any(pair =>
            (pair.First.Dynamic ? "-v".StartsWith(pair.First.Text, StringComparison.Ordinal) : pair.First.Text == "-v")
            && (pair.Second.Dynamic || pair.Second.Text.Contains('[', StringComparison.Ordinal)));
}
