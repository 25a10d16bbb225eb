using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Copying;

/// <summary>
/// Checks an AI agent's download where the file is, as the user who reads it. The check before the approval cannot switch users, and a link
/// can change afterward.
/// </summary>
public static class CredentialGuardScript
{
    // Kubernetes keeps a Secret's files in memory, in a directory that is named after the time.
    private const string Guard = """
        list_names() {
          name=$1
          while [ -L "$name" ] && target=$(readlink "$name"); do
            case $target in /*) name=$target ;; *) name=${name%/*}/$target ;; esac
            printf '%s\n' "$(readlink -f "${name%/*}/")/${name##*/}"
          done
          printf '%s\n' "$real"
          [ "$(stat -c %h "$real")" != 1 ] || return 0
          for directory in "${real%/*}/" "${real%/*/*}/" "$(stat -c %m "$real")"; do
            timeout 2 find "$directory" -xdev -samefile "$real"
          done
        }
        has_credentials() {
          case $real in */..2[0-9]*/*) [ "$(stat -f -c %T "$real")" != tmpfs ] || return 0 ;; esac
          list_names "$1" | grep -vE "$public" | grep -qE "$refused" && return
          head -c 262144 "$real" | grep -qE -e '-----BEGIN [A-Z0-9 ]*PRIVATE KEY'
        } 2>/dev/null
        refuse_credentials() {
          [ -f "$1" ] || return 0
          for program in grep head readlink; do
            command -v "$program" >/dev/null || { echo "an AI agent's download needs $program, which is not installed" >&2; exit 1; }
          done
          real=$(readlink -f "$1") || exit 1
          if has_credentials "$1"; then printf '%s\n' "$refusal" >&2; exit 1; fi
        }

        """;

    public static string FormatRefusal(string path) =>
        $"An AI agent cannot download {path}, because it can contain credentials. Read it with cat, which masks them, or ask a person.";

    /// <summary>Returns the code that exits if the file can contain credentials. It is empty unless an AI agent asked for the file.</summary>
    /// <param name="pathWord">The shell word for the file's path.</param>
    public static string Format(FileCopy copy, string pathWord)
    {
        if (copy.RefusedPaths is not { } refused)
            return "";
        var publicNames = CredentialPathExpression.Public;
        return $"""
            refused={ShellQuoting.QuoteAlways(refused)} public={ShellQuoting.QuoteAlways(publicNames)}
            refusal={ShellQuoting.QuoteAlways(FormatRefusal(copy.Path))}
            {Guard}refuse_credentials {pathWord}

            """;
    }

    /// <summary>Returns the value for <see cref="FileCopy.RefusedPaths"/>.</summary>
    internal static string ToExpression(IEnumerable<string> patterns) =>
        $"({string.Join('|', patterns.Select(CredentialPathExpression.ToExpression))})(/|$)";
}
