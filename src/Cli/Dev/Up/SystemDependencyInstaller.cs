using System.Diagnostics;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// Runs the script that checks and installs the system dependencies of an installed <c>cavra</c>, such as PostgreSQL and bubblewrap. In a
/// source checkout, <c>./cavra</c> has already done this.
/// </summary>
internal static class SystemDependencyInstaller
{
    /// <summary>Installs the system dependencies that a command needs, if any are missing.</summary>
    /// <param name="verb">The command that is about to start. Dependencies differ by command.</param>
    /// <exception cref="CliFailureException">
    /// A dependency is missing and could not be installed. The script has already printed which one.
    /// </exception>
    internal static Task EnsureInstalledAsync(CliContext context, string verb) =>
        EnsureInstalledAsync(context, verb, Path.Combine(AppContext.BaseDirectory, "requirements"));

    internal static async Task EnsureInstalledAsync(CliContext context, string verb, string script)
    {
        if (context.GetVariable("CAVRA_HOME") is not null || !File.Exists(script)) return;
        using var process = Process.Start(new ProcessStartInfo("bash", [script, verb]) { UseShellExecute = false, RedirectStandardError = true })!;
        while (await process.StandardError.ReadLineAsync(CancellationToken.None) is { } line) await context.Error.WriteLineAsync(line);
        await process.WaitForExitAsync(CancellationToken.None);
        if (process.ExitCode != 0) throw new CliFailureException($"`{verb}` cannot start until you install the requirements listed above.");
    }
}
