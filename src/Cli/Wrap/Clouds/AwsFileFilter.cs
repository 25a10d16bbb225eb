using System.IO.Enumeration;

namespace Cavra.Actors.Cli.Wrap.Clouds;

/// <summary>Applies the <c>--exclude</c> and <c>--include</c> of <c>aws s3</c>, so that the files which it would skip are not sent.</summary>
internal sealed class AwsFileFilter
{
    private const int ShortestAbbreviation = 4;

    private readonly List<(bool Excludes, string Pattern)> _rules = [];

    /// <exception cref="CliFailureException">A pattern would match other files on the worker.</exception>
    internal AwsFileFilter(IReadOnlyList<string> words)
    {
        foreach (var (index, word) in words.Index())
        {
            var parts = word.Split('=', 2);
            var excludes = Abbreviates(parts[0], "--exclude");
            if (excludes || Abbreviates(parts[0], "--include"))
                _rules.Add((excludes, parts.ElementAtOrDefault(1) ?? words.ElementAtOrDefault(index + 1) ?? ""));
        }

        if (_rules.Exists(rule => rule.Pattern.StartsWith('/')))
            throw new CliFailureException("a pattern with an absolute path matches nothing on a worker, so nothing was sent. Make it relative.");
    }

    /// <summary>The last matching rule decides. In doubt a file is sent, because a sync could take a missing one for a deletion.</summary>
    /// <param name="path">A file's path within the source directory.</param>
    internal bool Skips(string path) =>
        _rules.FindLast(rule => HasCharacterClass(rule.Pattern) ? !rule.Excludes : Matches(rule.Pattern, path)).Excludes;

    private static bool Abbreviates(string word, string option) =>
        word.Length >= ShortestAbbreviation && option.StartsWith(word, StringComparison.Ordinal);

    private static bool HasCharacterClass(string pattern) => pattern.Contains('[', StringComparison.Ordinal);

    private static bool Matches(string pattern, string path) =>
        FileSystemName.MatchesSimpleExpression(pattern.Replace(@"\", @"\\", StringComparison.Ordinal), path, ignoreCase: false);
}
