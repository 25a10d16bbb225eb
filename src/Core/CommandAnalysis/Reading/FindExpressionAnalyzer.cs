using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Proof;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Recognizes read-only <c>find</c> expressions. Actions that delete, write a file (<c>-fprint</c>) or start a program (<c>-exec</c>) are
/// deliberately not listed.
/// </summary>
internal static class FindExpressionAnalyzer
{
    /// <summary>Tests and options that take one value.</summary>
    public static readonly FrozenSet<string> WithValue = (
        "-D -name -iname -path -ipath -wholename -iwholename -regex -iregex -regextype -lname -ilname -type -xtype -size -mtime -mmin -atime -amin "
            + "-ctime -cmin -used -newer -anewer -cnewer -newermt -newerat -newerct -user -group -uid -gid -perm -links -inum -samefile -fstype "
            + "-context -maxdepth -mindepth -files0-from -printf"
    ).Split(' ').ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Tests, options and operators without a value.</summary>
    public static readonly FrozenSet<string> WithoutValue = (
        "-H -L -P -O0 -O1 -O2 -O3 -empty -nouser -nogroup -readable -writable -executable -depth -d -mount -xdev -follow -daystart -noleaf -warn "
            + "-nowarn -ignore_readdir_race -noignore_readdir_race -print -print0 -ls -prune -quit -true -false -not -a -and -o -or --"
    ).Split(' ').ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Returns whether no argument can expand to an action. Only the value of a test may be arbitrary text.</summary>
    public static bool IsProvenReadOnly(IReadOnlyList<ShellWord> arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (!word.Dynamic && WithValue.Contains(word.Text))
                i++;
            else if (ReadOnlyProgramRule.MayBeOption(word) && (word.Dynamic || !WithoutValue.Contains(word.Text)))
                return false;
        }

        return !arguments.Any(a => a.Splits);
    }

    public static bool AppearsReadOnly(IReadOnlyList<ShellWord> arguments)
    {
        foreach (var word in arguments)
        {
            if (word.Splits || (word.Dynamic && word.Text.StartsWith('-')))
                return false;
            // Allow `-newerXY`, which compares two timestamps, and negative numbers.
            if (word.Text is ['-', not (>= '0' and <= '9'), ..] && !WithValue.Contains(word.Text) && !WithoutValue.Contains(word.Text)
                && !word.Text.StartsWith("-newer", StringComparison.Ordinal))
                return false;
        }

        return true;
    }
}
