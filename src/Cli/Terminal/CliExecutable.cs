namespace Cavra.Actors.Cli.Terminal;

/// <summary>Provides the command that starts the CLI, for messages that suggest what to run next.</summary>
internal static class CliExecutable
{
    /// <summary><c>cavra</c> for an installed CLI, or the path of the script in a source checkout.</summary>
    internal static string Name { get; } = CliContext.GetCommandName(
        Environment.GetEnvironmentVariable("CAVRA_HOME"),
        Environment.CurrentDirectory);
}
