using System.Buffers;
using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Finds syntax, builtins and variables of bash that a POSIX <c>sh</c> rejects or reads differently.</summary>
internal static class BashFeatureFinder
{
    private static readonly SearchValues<char> BashReadOptions = SearchValues.Create("adnNstu");

    /// <summary>Returns the first such feature, such as <c>&amp;&gt;</c>, or null. The result never contains a value from the script.</summary>
    public static string? Find(string script)
    {
        var parsed = ShellScriptParser.Parse(script, isBash: true);
        var calls = parsed.Commands.Select(command => command.Words.Select(word => word.Text).ToArray())
            .Where(words => words is [var program, ..] && !parsed.Functions.Contains(program));
        return parsed.BashSyntax ?? calls.Select(FindBuiltin).FirstOrDefault(feature => feature is not null);
    }

    /// <summary>Returns whether the call needs bash itself, because no program can do its work.</summary>
    public static bool IsBashBuiltin(IReadOnlyList<string> words) => words is ["printf", "-v", ..]
        or ["source" or "declare" or "typeset" or "let" or "mapfile" or "readarray" or "shopt" or "pushd" or "popd" or "dirs", ..]
        or ["disown" or "builtin" or "compgen", ..];

    public static bool IsBashVariable(string name) => name is "RANDOM" or "SRANDOM" or "SECONDS" or "EPOCHSECONDS" or "EPOCHREALTIME"
        or "UID" or "EUID" or "HOSTNAME" or "OSTYPE" or "PIPESTATUS" or "FUNCNAME" or "BASHPID" or "BASH_SOURCE" or "BASH_REMATCH";

    /// <param name="parameter">The text between <c>${</c> and <c>}</c>.</param>
    public static bool IsBashParameter(string parameter) => BashParameterRegex.IsMatch(parameter);

    /// <summary>Returns whether braces in a word expand. Templates such as <c>{{.Name}},{{.Id}}</c> do not.</summary>
    /// <param name="unquoted">The word's characters outside of quotes and expansions.</param>
    public static bool HasBraceExpansion(string unquoted)
    {
        var separators = new Stack<bool>();
        foreach (var c in RangeRegex.Replace(unquoted, "{,}"))
        {
            if (c == '{')
                separators.Push(false);
            else if (c == ',' && separators.TryPop(out _))
                separators.Push(true);
            else if (c == '}' && separators.TryPop(out var hasComma) && hasComma)
                return true;
        }

        return false;
    }

    private static string? FindBuiltin(string[] words) => words switch
    {
        ["printf", "-v", ..] or ["echo", "-e" or "-ne" or "-en" or "-E", ..] or ["wait", "-n", ..] or ["exec", "-a", ..]
            or ["type", "-p" or "-P" or "-t" or "-a", ..] or ["export" or "local", "-f" or "-n" or "-a" or "-A" or "-i" or "-r", ..]
            => $"{words[0]} {words[1]}",
        ["[" or "test", ..] when words.Contains("==") => "[ a == b ]",
        ["[" or "test", "-v", not ("=" or "!="), ..] => "test -v",
        ["set", ..] when words.Contains("pipefail") => "set -o pipefail",
        ["trap" or "eval", var code, ..] when ShellScriptParser.Parse(code, isBash: true).BashSyntax is { } syntax => syntax,
        ["trap", .., "ERR" or "DEBUG" or "RETURN"] => $"trap ... {words[^1]}",
        ["read", ..] when words.Any(word => word.StartsWith('-') && word.AsSpan().ContainsAny(BashReadOptions)) => "read with options other than -r",
        _ when IsBashBuiltin(words) => words[0],
        _ => null,
    };

    private static BoundedRegex BashParameterRegex => field ??= new(
        @"\A(!\w|#?\w+\[|(\w+|[@*])([/^,@]|:[^-=?+]))", RegexOptions.ExplicitCapture, limitMs: 5000);

    private static BoundedRegex RangeRegex => field ??= new(
        @"\{(-?[0-9]+\.\.-?[0-9]+|[A-Za-z]\.\.[A-Za-z])(\.\.-?[0-9]+)?\}", RegexOptions.ExplicitCapture, limitMs: 5000);
}
