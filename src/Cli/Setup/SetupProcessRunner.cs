using System.ComponentModel;
using System.Diagnostics;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Runs the system programs that setup needs. Secrets go through standard input or the environment, never arguments.</summary>
internal static class SetupProcessRunner
{
    /// <summary>The exit code for a program that is not installed, as in a shell.</summary>
    internal const int NotFound = 127;

    private static readonly TimeSpan RunTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Prints a line of progress. Standard output is kept for the join token.</summary>
    internal static void Report(this CliContext context, string line) => context.Error.WriteLine(TerminalTextEscaper.EscapeLine(line));

    /// <summary>Returns the program's output, or throws with its error output.</summary>
    internal static async Task<string> RunOrFailAsync(
        this CliContext context, string[] command, string input = "", Dictionary<string, string?>? variables = null)
    {
        var (code, output, error) = await context.RunAsync(command, input, variables);
        return code == 0 ? output : throw new CliFailureException($"`{string.Join(' ', command)}` failed with exit code {code}: {error}");
    }

    /// <param name="variables">Environment variables to set, or to remove if the value is null.</param>
    /// <param name="showsErrors">Whether the program writes directly to standard error.</param>
    internal static async Task<(int Code, string Output, string Error)> RunAsync(
        this CliContext context, string[] command, string input = "", Dictionary<string, string?>? variables = null, bool showsErrors = false)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = !showsErrors,
            WorkingDirectory = "/",
        };
        foreach (var name in start.Environment.Keys.Where(IsConnectionVariable).ToList()) start.Environment.Remove(name);
        foreach (var (name, value) in variables ?? []) start.Environment[name] = value;
        using var process = new Process { StartInfo = start };
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        timeout.CancelAfter(RunTimeout);
        try
        {
            process.Start();
            var output = process.StandardOutput.ReadToEndAsync(timeout.Token);
            var error = showsErrors ? Task.FromResult("") : process.StandardError.ReadToEndAsync(timeout.Token);
            await WriteInputAsync(process, input);
            await process.WaitForExitAsync(timeout.Token);
            return (process.ExitCode, (await output).Trim(), (await error).Trim());
        }
        catch (Win32Exception e)
        {
            return (NotFound, "", e.Message);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            context.CancellationToken.ThrowIfCancellationRequested();
            throw new CliFailureException($"`{string.Join(' ', command)}` timed out.");
        }
    }

    private static bool IsConnectionVariable(string name) =>
        name.StartsWith("PG", StringComparison.Ordinal) || name is "CAVRA_API" or "CAVRA_TOKEN" or "CAVRA_CONTEXT" or "CAVRA_DATA";

    private static async Task WriteInputAsync(Process process, string input)
    {
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program ended without reading its input. Its exit code tells why.
        }
    }
}
