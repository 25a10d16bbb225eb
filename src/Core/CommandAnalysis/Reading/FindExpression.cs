using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Proof;

namespace Cavra.Actors.CommandAnalysis.Reading;

/// <summary>
/// Expressions of find that only look. Those that remove, write a list (<c>-fprint</c>) or start a program (<c>-exec</c>) are not named here.
/// </summary>
internal static class FindExpression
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

    /// <summary>Whether no word can become an action. Only the value of a test may be any text.</summary>
    public static bool IsProven(IReadOnlyList<ShellWord> arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (!word.Dynamic && WithValue.Contains(word.Text))
                i++;
            else if (ProgramRule.MayBeOption(word) && (word.Dynamic || !WithoutValue.Contains(word.Text)))
                return false;
        }

        return !arguments.Any(a => a.Splits);
    }

    public static bool OnlyReads(IReadOnlyList<ShellWord> arguments)
    {
        foreach (var word in arguments)
        {
            if (word.Splits || (word.Dynamic && word.Text.StartsWith('-')))
                return false;
            // -newerXY compares two times, and a number may have a minus sign.
            if (word.Text is ['-', not (>= '0' and <= '9'), ..] && !WithValue.Contains(word.Text) && !WithoutValue.Contains(word.Text)
                && !word.Text.StartsWith("-newer", StringComparison.Ordinal))
                return false;
        }

        return true;
    }
}
