using System.Diagnostics;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// What an installed <c>cavra</c> needs of the system: PostgreSQL, bubblewrap and their like. The script beside the program looks for them and
/// installs or names what is missing; in a checkout <c>./cavra</c> has done so already.
/// </summary>
internal static class Requirements
{
    /// <param name="verb">What is to start: some need more than others.</param>
    /// <exception cref="CliFailureException">Something is missing and could not be installed; the script has said what.</exception>
    internal static Task EnsureAsync(CliContext context, string verb) =>
        EnsureAsync(context, verb, Path.Combine(AppContext.BaseDirectory, "requirements"));

    internal static async Task EnsureAsync(CliContext context, string verb, string script)
    {
        if (context.Variable("CAVRA_HOME") is not null || !File.Exists(script)) return;
        using var process = Process.Start(new ProcessStartInfo("bash", [script, verb]) { UseShellExecute = false, RedirectStandardError = true })!;
        while (await process.StandardError.ReadLineAsync(CancellationToken.None) is { } line) await context.Error.WriteLineAsync(line);
        await process.WaitForExitAsync(CancellationToken.None);
        if (process.ExitCode != 0) throw new CliFailureException($"`{verb}` cannot start until you install the requirements listed above.");
    }
}
