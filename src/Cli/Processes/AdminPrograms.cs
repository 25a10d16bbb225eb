using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Processes;

/// <summary>The settings and errors of the programs that set up, check and back up a machine.</summary>
internal static class AdminPrograms
{
    private const int MaxCommandLength = 80;

    // A backup lists every file of the installation.
    private const int MaxOutputBytes = 512 << 20;

    /// <summary>The runner for cleanup, which must also happen after Ctrl-C.</summary>
    internal static ProgramRunner Uninterruptible { get; } = CreateRunner(CancellationToken.None);

    internal static ProgramRunner CreateRunner(CancellationToken cancellationToken, TimeSpan? timeout = null) => new(cancellationToken, timeout)
    {
        // A program that runs as another user may have no access to the caller's directory.
        WorkingDirectory = "/",
        ShouldInherit = name => !IsConnectionVariable(name),
        Variables = new Dictionary<string, string?>(StringComparer.Ordinal) { ["LC_ALL"] = "C.UTF-8" },
        MaxOutputBytes = MaxOutputBytes,
    };

    /// <summary>Returns the program's output, or throws with its error output.</summary>
    internal static async Task<string> RunOrFailAsync(
        this ProgramRunner runner, string[] command, string input = "", IReadOnlyDictionary<string, string?>? variables = null)
    {
        var result = await runner.RunAsync(command, input, variables);
        if (result.IsSuccess) return result.Output;
        var reason = DescribeFailure(command[0], result);
        throw CliFailureException.WithCode("program_failed", $"`{Describe(command)}` failed with exit code {result.ExitCode}: {reason}");
    }

    private static string DescribeFailure(string program, ProgramResult result)
    {
        var isPostgres = program is "psql" or "initdb" || program.StartsWith("pg_", StringComparison.Ordinal);
        if (isPostgres && result.Outcome == ProgramOutcome.NotStarted) return $"{program} is not installed. Install the package postgresql.";
        return result.Error;
    }

    private static string Describe(string[] command) => string.Join(' ', command) is { Length: <= MaxCommandLength } line
        ? line
        : Path.GetFileName(Array.Find(command, word => word.Contains("/bin/", StringComparison.Ordinal)) ?? command[0]);

    // The caller's settings must not redirect a program to another database or server.
    private static bool IsConnectionVariable(string name) =>
        name.StartsWith("PG", StringComparison.Ordinal) || name is "CAVRA_API" or "CAVRA_TOKEN" or "CAVRA_CONTEXT" or "CAVRA_DATA";
}
