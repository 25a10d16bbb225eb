using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Setup;

/// <summary>How every part of setup reports progress and runs programs.</summary>
internal static class SetupContextExtensions
{
    // Installing PostgreSQL may first have to wait for a new machine's automatic upgrade.
    private static readonly TimeSpan ProgramTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Prints a line of progress. Standard output is kept for the join token.</summary>
    internal static void Report(this CliContext context, string line) => context.Error.WriteLine(TerminalTextEscaper.EscapeLine(line));

    internal static ProgramRunner CreateRunner(this CliContext context) => AdminPrograms.CreateRunner(context.CancellationToken, ProgramTimeout);
}
