using System.CommandLine.Parsing;

namespace Cavra.Actors.Cli.Parsing;

internal static class CommandPaths
{
    /// <summary>Returns the names of a parsed command without the program name, such as <c>run show</c>. Aliases are resolved.</summary>
    internal static string GetPath(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{GetPath(parent)} {command.Command.Name}".TrimStart() : "";
}
