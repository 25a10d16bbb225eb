using System.CommandLine;
using System.Runtime.InteropServices;
using Cavra.Actors.Cli.Parsing;

namespace Cavra.Actors.Cli;

/// <summary>
/// Refuses the commands that run or administer a server or worker on this machine, unless it is Linux. Their folders are exempt from the
/// platform compatibility analyzer in <c>.editorconfig</c>.
/// </summary>
internal static class LinuxOnlyCommands
{
    private static readonly string[] Paths =
    [
        "up", "down", "reset", "cluster", "demo", "verify", "gameday", "dev", "setup", "backup", "restore",
        "worker enroll", "worker join",
    ];

    /// <exception cref="CliFailureException">The command needs Linux.</exception>
    internal static void EnsureSupported(CliContext context, ParseResult result)
    {
        // Help works everywhere.
        if (context.Platform == OSPlatform.Linux || result.Action != result.CommandResult.Command.Action) return;
        var path = CommandPaths.GetPath(result.CommandResult);
        if (path == "worker" && result.GetValue<bool>("--check")) path = "worker --check";
        else if (!Paths.Any(prefix => (path + " ").StartsWith(prefix + " ", StringComparison.Ordinal))) return;
        throw new CliFailureException(
            $"`cavra {path}` works only on Linux, where Cavra's servers and workers run. To use a server from this machine, run `cavra login SERVER`.",
            ExitCodes.Usage);
    }
}
