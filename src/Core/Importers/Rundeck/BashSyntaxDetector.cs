using System.Text.RegularExpressions;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Distinguishes scripts that require bash from scripts that any <c>/bin/sh</c> can run.</summary>
internal static class BashSyntaxDetector
{
    /// <summary>Returns whether a script uses bash-only syntax, ignoring comments and single-quoted strings.</summary>
    internal static bool RequiresBash(string script) =>
        BashOnlySyntaxRegex.IsMatch(CommentOrLiteralRegex.Replace(script, m => m.Value is ['#', ..] ? "" : "''"));

    private static BoundedRegex CommentOrLiteralRegex => field ??= new(@"'[^']*'|(?<=^|\s)#[^\n]*", RegexOptions.ExplicitCapture, limitMs: 30_000);

    private static BoundedRegex BashOnlySyntaxRegex => field ??= new(
        """
        (^|[\s;&|(!])(
            \[\[\s | \(\( | \w+\+?=\( | \w+\+= | \w+\[[^]\s]+\]\+?=                          # [[ ]], (( )), arrays
          | (source|declare|typeset|readarray|mapfile|shopt|pushd|popd|let|select|coproc|disown|function)\s
          | set\s+(-\S*\s+)*-\S*o\s+pipefail | read\s+(-r\s+)?-[a-zA-Z]*[adeinNstu] | echo\s+-[nE]*e | printf\s+-v | wait\s+-n
          | trap\s.*\s(ERR|DEBUG|RETURN)\b | \[\s[^]\n]*\s==\s
        )
        | <<< | [<>]\( | &> | \|& | \$['"] | \{\w+\.\.\w+(\.\.\w+)?\} | [\w/.-]\{[^{}\s"]*,[^{}\s"]*\}            # redirections, braces
        | \$\{[!#]?\w+\[ | \$\{!\w | \$\{\w+([/^,@] | :\s*[\d$(] | :\s+-)                                     # ${a[0]}, ${a/b/c}, ${a:0:1}
        | \$\{?(RANDOM|SECONDS|BASH\w*|PIPESTATUS|FUNCNAME|HOSTNAME|HOSTTYPE|MACHTYPE|OSTYPE|UID|EUID|GROUPS|SHELLOPTS|EPOCHSECONDS|EPOCHREALTIME)\b
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace | RegexOptions.Multiline, limitMs: 30_000);
}
