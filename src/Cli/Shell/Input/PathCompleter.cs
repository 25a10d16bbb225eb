using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Shell.Input;

/// <summary>Completes the path at the end of a text as far as all matches agree. Each further Tab offers the next match.</summary>
internal sealed partial class PathCompleter(Func<string, Task<List<string>>>? listPaths)
{
    private List<string> _offers = [];

    internal async Task<string> CompleteAsync(string text)
    {
        if (_offers.IndexOf(text) is >= 0 and var offered)
            return _offers[(offered + 1) % _offers.Count];
        var word = LastWordRegex.Match(text);
        var paths = listPaths is null ? [] : await listPaths(word.Value.Replace("\\", "", StringComparison.Ordinal));
        // A file's name must not be able to end the line.
        paths.RemoveAll(path => path.Any(char.IsControl));
        if (paths.Count == 0)
            return text;
        var common = Insert(paths.Aggregate((shared, path) => shared[..shared.AsSpan().CommonPrefixLength(path)]));
        _offers = paths.Count == 1 ? [] : [.. paths.Select(Insert).Prepend(common).Distinct(StringComparer.Ordinal)];
        return paths is [[.., not '/']] ? common + " " : common;

        string Insert(string path) => text[..word.Index] + SpecialCharacterRegex().Replace(path, @"\$0");
    }

    private static BoundedRegex LastWordRegex => field ??= new(@"(\\.|[^\s\\<>|;&=(])*\z", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"[^\w./~@+,:-]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SpecialCharacterRegex();
}
