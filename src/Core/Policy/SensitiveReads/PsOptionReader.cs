using System.Buffers;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>
/// Finds the arguments with which ps prints environments. The BSD option <c>e</c> does, while the Unix option <c>-e</c> selects all processes.
/// However, if any Unix option is invalid, procps reads all options again as BSD options, as it does for <c>ps -auxe</c>.
/// </summary>
internal static class PsOptionReader
{
    private const string UnixSwitches = "AFHLMNPTVZacdefjlmwy";
    private const string UnixValueOptions = "CDGOUgopqstu";
    private const string BsdSwitches = "HLMSTVXZacefghjlmnrsuvwx";
    private const string BsdValueOptions = "OUkopqt";

    private static readonly SearchValues<char> UnixFormats = SearchValues.Create("MZcfjl");
    private static readonly SearchValues<char> BsdFormats = SearchValues.Create("OXZjlosuv");

    private static readonly string[] LongValueOptions =
        ["--Group", "--User", "--cols", "--columns", "--date-format", "--format", "--group", "--lines", "--pid", "--ppid", "--quick-pid", "--rows",
            "--sid", "--sort", "--tty", "--user", "--width"];

    public static bool ShowsEnvironments(IReadOnlyList<string> words)
    {
        if (words.Any(word => word.Contains("environ", StringComparison.Ordinal)))
            return true;
        var options = ReadOptions(words, isAllBsd: false);
        if (options.Exists(option => option is { Letter: 'e', IsBsd: true }))
            return true;
        var fallback = ReadOptions(words, isAllBsd: true);
        return MayBeRejected(options) && fallback.Exists(option => option.Letter == 'e') && fallback.TrueForAll(IsKnown);
    }

    private static bool MayBeRejected(List<PsOption> options)
    {
        // A user, group, session or terminal may not exist.
        if (options.Exists(option => !IsKnown(option) || option is { IsBsd: false, Letter: 'g' or 's' or 't' or 'u' or 'O' }))
            return true;
        var unix = string.Concat(options.Where(option => !option.IsBsd).Select(option => option.Letter)).AsSpan();
        var bsd = string.Concat(options.Where(option => option.IsBsd).Select(option => option.Letter)).AsSpan();
        var hasOwnFormat = unix.Contains('o') || bsd.ContainsAny(BsdFormats);
        // Views of threads conflict with each other and with trees.
        var viewCount = unix.CountAny("HLTm") + bsd.CountAny("HMfm");
        return viewCount > 1 || (hasOwnFormat && unix.ContainsAny(UnixFormats));
    }

    private static bool IsKnown(PsOption option) =>
        (option.IsBsd ? BsdSwitches + BsdValueOptions : UnixSwitches + UnixValueOptions).Contains(option.Letter, StringComparison.Ordinal);

    private static List<PsOption> ReadOptions(IReadOnlyList<string> words, bool isAllBsd)
    {
        List<PsOption> options = [];
        for (var index = 0; index < words.Count; index++)
        {
            var word = words[index];
            if (word is ['-', '-', ..])
            {
                if (word.StartsWith("--format", StringComparison.Ordinal) || word == "--context")
                    options.Add(new('o', IsBsd: true));
                if (word == "--forest")
                    options.Add(new('f', IsBsd: true));
                if (LongValueOptions.Contains(word))
                    index++;
                continue;
            }

            var isBsd = isAllBsd || word is not ['-', ..];
            var valueOption = word.AsSpan().IndexOfAny(isBsd ? BsdValueOptions : UnixValueOptions);
            var letters = valueOption < 0 ? word : word[..(valueOption + 1)];
            options.AddRange(letters.Where(char.IsAsciiLetter).Select(letter => new PsOption(letter, isBsd)));
            if (valueOption >= 0 && valueOption == word.Length - 1)
                index++;
        }

        return options;
    }

    private sealed record PsOption(char Letter, bool IsBsd);
}
