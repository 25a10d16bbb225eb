using System.Collections.Frozen;
using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Finds the files that a step's commands name. It compares only file names, not directories or machines, so false positives are possible.
/// <see cref="AnswerFileTracker"/> covers files that a program opens without naming them.
/// </summary>
internal static partial class StepFileNameScanner
{
    /// <summary>Programs that can write to a file named by any of their operands.</summary>
    private static readonly FrozenSet<string> FileWritingPrograms = FrozenSet.Create(
        StringComparer.Ordinal,
        "tee", "cp", "mv", "ln", "touch", "mkdir", "install", "dd", "rsync", "scp", "tar", "zip", "unzip", "split", "sponge", "sed",
        "sqlite3", "git");

    /// <summary>Programs that read the current directory without naming a file.</summary>
    private static readonly FrozenSet<string> DirectoryReadingPrograms = FrozenSet.Create(
        StringComparer.Ordinal, "ls", "find", "du", "tree", "make", "rg");

    /// <summary>Common shell words that unrelated commands share and that are not file names.</summary>
    private static readonly FrozenSet<string> CommonWords = FrozenSet.Create(
        StringComparer.Ordinal,
        ".", "..", "null", "stdout", "stderr", "sh", "bash", "sudo", "echo", "printf", "cat", "set", "cd", "test", "true", "exit", "if",
        "then", "else",
        "fi", "for", "in", "do", "done");

    /// <summary>Returns the names of the files and directories that the step may write.</summary>
    public static IEnumerable<string> FindWrittenFiles(PlannedStep step)
    {
        if (step.Ask is not null) return [];
        var names = new HashSet<string>(step.Keep.IsDefault ? [] : step.Keep.Select(GetFileName), StringComparer.Ordinal);
        names.UnionWith(GetOutputFiles(step).Select(GetFileName));
        foreach (var text in GetCommandLines(step))
        {
            names.UnionWith(DestinationRegex().Matches(text).Select(m => GetFileName(m.Groups["file"].Value)));
            var words = SplitWords(text).Select(GetFileName).ToList();
            // The destination can be any word of these commands.
            if (IndirectWriteRegex().IsMatch(text) || words.Exists(FileWritingPrograms.Contains))
                names.UnionWith(words.Where(word => !FileWritingPrograms.Contains(word)));
        }

        return names.Where(name => name.Length > 0 && !CommonWords.Contains(name));
    }

    /// <summary>Returns a name from <paramref name="written"/> that the step may read, or null if there is none.</summary>
    public static string? FindReadFile(PlannedStep step, IEnumerable<string> written)
    {
        if (step.Ask is not null) return null;
        var words = GetCommandLines(step).SelectMany(SplitWords).Concat(GetOutputFiles(step)).ToList();
        var parts = words.SelectMany(word => word.Split('/')).ToHashSet(StringComparer.Ordinal);
        var readsDirectory = words.Exists(word => word is "." or "./" || word.TrimEnd('/') == step.WorkingDirectory)
            || (parts.Overlaps(DirectoryReadingPrograms) && !words.Skip(1).Any(word => word.StartsWith('/')));
        var patterns = parts.Where(part => part.AsSpan().ContainsAny('*', '?')).ToList();
        return written.FirstOrDefault(name => readsDirectory || parts.Contains(name)
            || patterns.Exists(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false)));
    }

    /// <summary>Returns whether the step may create a hard or symbolic link.</summary>
    public static bool MayCreateLinks(PlannedStep step) => GetCommandLines(step).Any(LinkCommandRegex().IsMatch);

    /// <summary>Returns the step's main, rollback and preview commands, with all known values substituted.</summary>
    private static IEnumerable<string> GetCommandLines(PlannedStep step) =>
        new[] { step.Command, step.Rollback is { Ask: null } rollback ? rollback.Command : null, step.Preview?.Command }
            .OfType<StepCommand>()
            .Select(command => string.Join(' ', ShellRestoreScript.PrependState(command, step.Terminal?.Expected ?? []).Argv));

    private static IEnumerable<string> GetOutputFiles(PlannedStep step) =>
        step.Outputs.IsDefault ? [] : step.Outputs.Select(output => output.File).OfType<string>();

    private static IEnumerable<string> SplitWords(string text) =>
        WordRegex().Matches(text).Select(m => m.Value).Where(word => word[0] != '-' && word != "?");

    private static string GetFileName(string path) => path.TrimEnd('/').Split('/')[^1];

    [GeneratedRegex("""[^\s'"`;|&<>(){}\[\]$=,:@\\]+""", RegexOptions.NonBacktracking)]
    private static partial Regex WordRegex();

    [GeneratedRegex("""(>\|?\s*|\s(-[A-Za-z]*[oO]|-f|-out|--out[a-z-]*|--[a-z-]*file)[\s=]+)['"]?(?<file>[^\s'"`;|&<>()]+)""",
        RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex DestinationRegex();

    [GeneratedRegex(@"(^|[\s;&|(/'""])(ln|link)\s", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex LinkCommandRegex();

    /// <summary>Matches a redirection to a path in a variable, or script code that opens or writes files.</summary>
    [GeneratedRegex(@">\|?\s*[^\s;|&]*\$|\b(open|write[A-Za-z_]*)\s*\(", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex IndirectWriteRegex();
}
