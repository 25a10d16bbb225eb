using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>Finds the calls of <c>rsync --delete</c> whose dry run only reads: local ones, with plain arguments and known options.</summary>
public static partial class MirrorCallFinder
{
    private const int MaxCalls = 5;
    private const string OutputLetters = "vqhPi";

    public static List<MirrorCall> Find(PlannedStep step)
    {
        if (step.Action is not StepAction.Run || !step.Command.Argv.Any(text => text.Contains("rsync", StringComparison.Ordinal)))
            return [];
        var calls = HostCommand.Read(step.Command, []).Statements.Select(statement => statement.Call).OfType<ProgramCall>().ToList();
        var directory = step.WorkingDirectory == "/work" ? null : step.WorkingDirectory;
        var knowsDirectory = directory is null or ['/', ..] && !calls.Exists(call => call.Program is "cd" or "pushd" or "popd");
        var mirrors = new List<MirrorCall>();
        foreach (var call in calls.Where(call => call is { Program: "rsync", Variables.IsEmpty: true }))
        {
            if (ReadArguments(call, knowsDirectory) is { } arguments)
                mirrors.Add(new(call.Account ?? step.Become, knowsDirectory ? directory : null, arguments));
        }

        return [.. mirrors.Take(MaxCalls)];
    }

    private static ImmutableArray<string>? ReadArguments(ProgramCall call, bool knowsDirectory)
    {
        var words = call.Arguments.Select(word => word.Literal).OfType<string>().ToList();
        if (words.Count < call.Arguments.Length || !words.Exists(word => DeletionRegex().IsMatch(word)))
            return null;
        var arguments = ImmutableArray.CreateBuilder<string>();
        for (var index = 0; index < words.Count; index++)
        {
            var word = words[index];
            if (word is "--exclude" or "--include" && index + 1 < words.Count)
                word = $"{word}={words[++index]}";
            if (!OptionRegex.IsMatch(word) && !IsLocalPath(word, knowsDirectory))
                return null;
            if (RemoveOutputOptions(word) is { } kept)
                arguments.Add(kept);
        }

        return arguments.ToImmutable();
    }

    private static bool IsLocalPath(string word, bool knowsDirectory) =>
        word is [not '-', ..] && (knowsDirectory || word.StartsWith('/')) && !word.Contains(':', StringComparison.Ordinal);

    private static string? RemoveOutputOptions(string word)
    {
        if (word.Split('=')[0] is "--verbose" or "--quiet" or "--progress" or "--stats" or "--info" or "--human-readable" or "--itemize-changes")
            return null;
        if (word is not ['-', not '-', ..])
            return word;
        var kept = string.Concat(word.Where(letter => !OutputLetters.Contains(letter, StringComparison.Ordinal)));
        return kept == "-" ? null : kept;
    }

    [GeneratedRegex(@"^--del(ete(-(before|during|delay|after|excluded))?)?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DeletionRegex();

    private static BoundedRegex OptionRegex => field ??= new(
        """
        ^( -[arlptgoDHAXSxzcuWOJEvqhPi]+
         | --( del | delete(-(before|during|delay|after|excluded))? | archive | recursive | links | perms | times | owner | group | update
             | checksum | compress | hard-links | acls | xattrs | sparse | one-file-system | numeric-ids | size-only | inplace | partial | force
             | no-(perms|owner|group|times) | delay-updates | verbose | quiet | progress | stats | human-readable | itemize-changes )
         | --(exclude|include|chown|chmod|bwlimit|info)=.+ )\z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture);
}
