using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.SensitiveReads;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Compares the paths in a rule with a command's arguments, however either is spelled. Links are not followed.</summary>
internal static class PathArgumentMatcher
{
    /// <summary>Returns whether an argument names one of the paths, or everything in it, as <c>/etc/*</c> does.</summary>
    public static bool NamesAnyPath(ImmutableArray<string> ruleArguments, AnalyzedCommand command)
    {
        var paths = ruleArguments.Where(text => text.StartsWith('/')).Select(SplitDirectory).ToList();
        return paths.Count > 0 && ListArguments(command).Where(text => text.StartsWith('/')).Select(SplitDirectory)
            .Any(names => paths.Exists(path => path.Count == names.Count && names.Zip(path).All(pair => MatchesName(pair.First, pair.Second))));
    }

    /// <summary>Returns whether a normalized argument has one of the prefixes. The path may follow a name, as in <c>of=/dev/sda</c>.</summary>
    public static bool HasAnyPrefix(ImmutableArray<string> prefixes, AnalyzedCommand command)
    {
        foreach (var text in ListArguments(command))
        {
            var start = text.IndexOf('/', StringComparison.Ordinal);
            if (start < 0 || (start > 0 && text[start - 1] != '='))
                continue;
            var normalized = $"{text[..start]}/{string.Join('/', SplitPath(text[start..]))}/";
            if (prefixes.Any(prefix => normalized.StartsWith(prefix, StringComparison.Ordinal)))
                return true;
        }

        return false;
    }

    // A wildcard in a rule stands for itself, and one in an argument never matches a leading dot.
    private static bool MatchesName(string pattern, string name)
    {
        if (NamePattern.HasWildcard(name) || pattern.StartsWith('.') != name.StartsWith('.'))
            return pattern == name;
        return NamePattern.Overlaps(pattern, name);
    }

    private static IEnumerable<string> ListArguments(AnalyzedCommand command)
    {
        var texts = command.Arguments.SelectMany(ListTexts);
        if (command.Directory is not ['/', ..] directory)
            return texts;
        var relativePaths = ListFileOperands(command).SelectMany(ListTexts).Where(text => text is [not ('/' or '~'), ..]);
        return texts.Concat(relativePaths.Select(path => $"{directory}/{path}"));
    }

    private static List<string> ListTexts(ShellWord word)
    {
        if (word.IsPattern)
            return BraceExpander.Expand(word.Text) ?? [word.Text];
        return word.Dynamic ? [] : [word.Text];
    }

    /// <summary>For other programs, a relative path cannot be told from any other word.</summary>
    private static IEnumerable<ShellWord> ListFileOperands(AnalyzedCommand command)
    {
        var operands = command.Arguments.Where(word => !word.Text.StartsWith('-'));
        return command.Program switch
        {
            "rm" or "rmdir" or "unlink" or "cp" or "mv" or "tee" => operands,
            "chmod" or "chown" or "chgrp" => operands.Skip(1),
            "find" => command.Arguments.TakeWhile(word => word.Text is not ['-' or '(' or '!', ..]),
            _ => [],
        };
    }

    private static List<string> SplitDirectory(string path)
    {
        var names = SplitPath(path);
        while (names is [.., "*" or "**" or "?*"])
            names.RemoveAt(names.Count - 1);
        return names;
    }

    private static List<string> SplitPath(string path)
    {
        var names = new List<string>();
        foreach (var name in path.Split('/').Where(name => name is not ("" or ".")))
        {
            if (name != "..")
                names.Add(name);
            else if (names.Count > 0)
                names.RemoveAt(names.Count - 1);
        }

        return names;
    }
}
