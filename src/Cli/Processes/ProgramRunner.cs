using System.ComponentModel;
using System.Diagnostics;

namespace Cavra.Actors.Cli.Processes;

/// <summary>How a program ended. Both texts are trimmed.</summary>
internal sealed record ProgramResult(int ExitCode, string Output, string Error);

/// <summary>Runs system programs to their end. Secrets go through standard input or the environment, never arguments.</summary>
/// <param name="CancellationToken">Kills the running program.</param>
/// <param name="Timeout">The time after which a program is killed, or null for programs whose duration depends on the data.</param>
internal sealed record ProgramRunner(CancellationToken CancellationToken, TimeSpan? Timeout = null)
{
    /// <summary>The exit code of a program that was killed after the timeout, as with <c>timeout</c>.</summary>
    internal const int TimedOut = 124;

    /// <summary>The exit code of a program that cannot be started, as in a shell.</summary>
    internal const int NotFound = 127;

    private const int MaxCommandLength = 80;

    /// <summary>The runner for cleanup, which must also happen after Ctrl-C.</summary>
    internal static ProgramRunner Uninterruptible { get; } = new(CancellationToken.None);

    /// <summary>The root directory by default, because a program that runs as another user may have no access to the caller's.</summary>
    internal string WorkingDirectory { get; init; } = "/";

    /// <summary>Returns the program's output, or throws with its error output.</summary>
    internal async Task<string> RunOrFailAsync(string[] command, string input = "", IReadOnlyDictionary<string, string?>? variables = null)
    {
        var (exitCode, output, error) = await RunAsync(command, input, variables);
        return exitCode == 0
            ? output
            : throw CliFailureException.WithCode("program_failed", $"`{Describe(command)}` failed with exit code {exitCode}: {error}");
    }

    /// <param name="variables">Environment variables to set, or to remove if the value is null.</param>
    /// <param name="showsErrors">Whether the program writes directly to standard error.</param>
    internal async Task<ProgramResult> RunAsync(
        string[] command, string input = "", IReadOnlyDictionary<string, string?>? variables = null, bool showsErrors = false)
    {
        CancellationToken.ThrowIfCancellationRequested();
        using var process = new Process { StartInfo = CreateStartInfo(command, variables, showsErrors) };
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(CancellationToken);
        if (Timeout is { } timeout) deadline.CancelAfter(timeout);
        try
        {
            process.Start();
            var output = process.StandardOutput.ReadToEndAsync(deadline.Token);
            var error = showsErrors ? Task.FromResult("") : process.StandardError.ReadToEndAsync(deadline.Token);
            await WriteInputAsync(process, input).WaitAsync(deadline.Token);
            await process.WaitForExitAsync(deadline.Token);
            // Ctrl-C also reaches the program, which may exit first.
            if (process.ExitCode != 0) CancellationToken.ThrowIfCancellationRequested();
            return new(process.ExitCode, (await output).Trim(), (await error).Trim());
        }
        catch (Win32Exception error)
        {
            var isPostgres = command[0] is "psql" or "initdb" || command[0].StartsWith("pg_", StringComparison.Ordinal);
            return new(NotFound, "", isPostgres ? $"{command[0]} is not installed. Install the package postgresql." : error.Message);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
            CancellationToken.ThrowIfCancellationRequested();
            return new(TimedOut, "", "it did not finish in time");
        }
    }

    private static string Describe(string[] command) => string.Join(' ', command) is { Length: <= MaxCommandLength } line
        ? line
        : Path.GetFileName(Array.Find(command, word => word.Contains("/bin/", StringComparison.Ordinal)) ?? command[0]);

    // The caller's settings must not redirect a program to another database or server.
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

    private ProcessStartInfo CreateStartInfo(string[] command, IReadOnlyDictionary<string, string?>? variables, bool showsErrors)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = !showsErrors,
            WorkingDirectory = WorkingDirectory,
        };
        foreach (var name in start.Environment.Keys.Where(IsConnectionVariable).ToList()) start.Environment.Remove(name);
        start.Environment["LC_ALL"] = "C.UTF-8";
        foreach (var (name, value) in variables ?? ImmutableDictionary<string, string?>.Empty) start.Environment[name] = value;
        return start;
    }
}
