using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Clouds.Transfers;

/// <summary>Rewrites the usual ways to compute a directory as variables and paths, whose values can be followed.</summary>
internal static class ShellIdioms
{
    public const string CurrentVariable = "cavra_current_directory";
    public const string ScriptVariable = "cavra_script_directory";
    public const string TemporaryPrefix = WorkerPath.Home + "/cavra-temporary-";

    private const string Self = """(?:\$0|\$\{0\}|\$\{?BASH_SOURCE(?:\[0\])?(?::-\$0)?\}?)""";
    private const string Word = """(?<word>(?:"[^"\s()`]*"|[^"'\s;&|()`])+)""";

    private static BoundedRegex RealPath => field ??= new($"""\$\(\s*(?:realpath|readlink -f) +(?:-- +)?{Word}\s*\)""", RegexOptions.ExplicitCapture);

    private static BoundedRegex ScriptDirectory => field ??= new(
        $$"""(?:\$\(|`)\s*dirname +(?:-- +)?"?{{Self}}"?\s*[)`]|\$\{(?:0|BASH_SOURCE(?:\[0\])?)%/\*\}""", RegexOptions.ExplicitCapture);

    private static BoundedRegex VisitedDirectory => field ??= new(
        $"""\$\(\s*cd +(?:-P +)?(?:-- +)?{Word}(?: *[12&]?> ?(?:/dev/null|&1))* *(?:&&|;) *pwd(?: -[LP])?\s*\)""", RegexOptions.ExplicitCapture);

    private static BoundedRegex Current => field ??= new(
        """(?:\$\(|`)\s*pwd(?: -[LP])?\s*[)`]|\$PWD\b|\$\{PWD\}""", RegexOptions.ExplicitCapture);

    private static BoundedRegex Temporary => field ??= new("""(?:\$\(|`)\s*mktemp\b[^()`\n]*[)`]""", RegexOptions.ExplicitCapture);

    private static BoundedRegex FailsOnUnset => field ??= new(
        @"^(?:set|#!\S+) +(?:-[a-z]+ +)*(?:-[a-z]*u|-o nounset)", RegexOptions.Multiline | RegexOptions.ExplicitCapture);

    private static BoundedRegex LastBranch => field ??= new(
        @"(?:\belse\b|\*\))[\s\S]{0,500}?(?:;;|\bfi\b|\besac\b)", RegexOptions.ExplicitCapture);

    /// <summary>Returns whether a variable that branches assign is never used unset: the last branch assigns it too, or the script ends.</summary>
    public static bool IsAlwaysSet(string script, string name, int assignments)
    {
        if (assignments == 0 || ":-+=?".Any(mark => script.Contains($"${{{name}{mark}", StringComparison.Ordinal)))
            return false;
        if (FailsOnUnset.IsMatch(script) && !script.Contains("set +", StringComparison.Ordinal))
            return true;
        return assignments > 1 && LastBranch.Matches(script).Any(
            branch => branch.Value.Contains(name + "=", StringComparison.Ordinal) || branch.Value.Contains("exit", StringComparison.Ordinal));
    }

    /// <param name="createName">Returns a new name each time.</param>
    public static string Rewrite(string script, Func<int> createName)
    {
        script = RealPath.Replace(script, Unwrap);
        script = ScriptDirectory.Replace(script, _ => $"${{{ScriptVariable}}}");
        script = VisitedDirectory.Replace(script, Unwrap);
        script = Current.Replace(script, _ => $"${{{CurrentVariable}}}");
        return Temporary.Replace(script, _ => FormattableString.Invariant($"{TemporaryPrefix}{createName()}"));
    }

    private static string Unwrap(Match match)
    {
        var path = match.Groups["word"].Value.Replace("\"", "", StringComparison.Ordinal);
        return path is ['/' or '$' or '~', ..] ? path : $"$PWD/{path}";
    }
}
