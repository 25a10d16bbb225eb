using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Hosts.Programs;

internal static class GitCommands
{
    /// <summary>Returns whether the command is a call of <see cref="GitProgram"/> whose arguments Cavra understands.</summary>
    public static bool IsKnown(AnalyzedCommand command) => command.Program == "git" && !command.Arguments.Any(word => word.Dynamic)
        && GitProgram.IsKnown(new(HostWord.FromText(command.Program), [.. command.Arguments.Select(word => HostWord.FromText(word.Text))]));
}
