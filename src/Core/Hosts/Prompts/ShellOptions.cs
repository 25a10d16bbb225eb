using System.Text.RegularExpressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>Represents each shell option that is in effect as a variable that is named after the command that sets it.</summary>
public static class ShellOptions
{
    public const string StopOnError = "(set -o errexit)";
    internal const string AllowUnset = "(set +o nounset)";
    internal const string ExportAll = "(set -o allexport)";

    private static readonly Dictionary<char, string> LongNames = new()
    {
        ['a'] = "allexport",
        ['C'] = "noclobber",
        ['e'] = "errexit",
        ['f'] = "noglob",
        ['u'] = "nounset",
        ['x'] = "xtrace",
    };

    public static bool IsOption(string name) => OptionRegex.IsMatch(name);

    /// <summary>Predicts the changes of a <c>set</c> or <c>shopt</c> with these words.</summary>
    internal static IEnumerable<ShellVariable> ReadChanges(string[] words)
    {
        if (words is ["shopt", "-s" or "-u", .. var names])
            return names.Select(name => Create($"(shopt -s {name})", words[1] == "-s"));
        return from word in words.Index()
               where words[0] == "set" && word.Item is ['-' or '+', _, ..]
               from letter in word.Item[1..]
               let name = letter == 'o' ? words.ElementAtOrDefault(word.Index + 1) : LongNames.GetValueOrDefault(letter)
               select name == "nounset" ? Create(AllowUnset, word.Item[0] == '+') : Create($"(set -o {name})", word.Item[0] == '-');
    }

    private static ShellVariable Create(string name, bool isOn) => new(name) { Value = isOn ? "on" : null };

    // Other options affect only editing, history, jobs and debugging.
    private static BoundedRegex OptionRegex => field ??= new(
        @"\A\((set \+o nounset|set -o (allexport|errexit|keyword|noclobber|noglob|physical|pipefail|xtrace)"
        + @"|shopt -s (dotglob|extglob|failglob|globstar|inherit_errexit|nocaseglob|nocasematch|nullglob|xpg_echo))\)\z",
        RegexOptions.ExplicitCapture);
}
