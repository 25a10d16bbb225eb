using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>Decides whether the file names that grep and diff print reach the output, where masking relies on them.</summary>
internal static class NamedOutputRule
{
    private static readonly string[] Substitutions = ["$(", "`", "<(", ">("];

    // These pass on another program's lines as they are, or print none of them.
    private static readonly FrozenSet<string> NeutralPrograms =
        WordSet.FromText("(write) : bash cd docker env export ionice kubectl ls nice podman set sh stdbuf sudo timeout true wc");

    public static bool KeepsNames(AnalyzedCommand search, StepCommand script, CommandAnalysisResult facts)
    {
        if (script.Argv.Any(text => Array.Exists(Substitutions, start => text.Contains(start, StringComparison.Ordinal))))
            return false;
        var others = facts.Commands.Where(command => command is { Origin: not CommandOrigin.StepShell, HasVariants: false } && !IsNeutral(command));
        // A diff names each file only once, in a line that a filter could drop.
        if (search.Program == "diff")
            return DiffCall.Parse(search) is not null && others.All(command => command.Program == "diff");
        return others.All(KeepsLines);
    }

    private static bool IsNeutral(AnalyzedCommand command) => NeutralPrograms.Contains(command.Program)
        || (command.Program == "echo" && command.Arguments is not [{ Text: ['-', 'n' or 'e', ..] } or { Dynamic: true }, ..]);

    private static bool KeepsLines(AnalyzedCommand command)
    {
        if (GrepCall.ParseWithAnyPattern(command) is { } grep)
            return grep.PrintsPlainLines && !grep.HasAnyOption(FileOperandCatalog.IsRecursive(command) ? "h" : "Hn");
        if (command.Program is "head" or "tail" or "sort")
            return command.Arguments.All(word => !word.Dynamic && word.Text.All("-+nur0123456789".Contains));
        return command is { Program: "cat" or "uniq", Arguments: [] };
    }
}
