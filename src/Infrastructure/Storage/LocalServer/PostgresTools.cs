using System.ComponentModel;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>The environment and results of the tools that manage the private PostgreSQL cluster.</summary>
internal static class PostgresTools
{
    private static readonly Dictionary<string, string?> Variables = new(StringComparer.Ordinal)
    {
        ["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        ["LC_ALL"] = "C.UTF-8",
        // Without these thresholds, glibc returns memory to the kernel after each statement and requests it again, which costs a fifth of
        // the server's time.
        ["GLIBC_TUNABLES"] = "glibc.malloc.trim_threshold=4194304:glibc.malloc.mmap_threshold=1048576",
    };

    internal sealed record PostgresToolResult(int ExitCode, string Output)
    {
        internal bool Succeeded => ExitCode == 0;
    }

    internal static Task<PostgresToolResult> RunToolAsync(
        IReadOnlyList<string> argv, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        RunToolAsync(argv, timeout, killOnSignal: false, cancellationToken);

    /// <summary>Runs the tool and returns its exit code and combined output.</summary>
    internal static async Task<PostgresToolResult> RunToolAsync(
        IReadOnlyList<string> argv, TimeSpan timeout, bool killOnSignal, CancellationToken cancellationToken)
    {
        var runner = new ProgramRunner(cancellationToken, timeout)
        {
            WorkingDirectory = "/",
            // Inherited variables such as PGDATA and PGOPTIONS must not affect the private cluster.
            ShouldInherit = _ => false,
            Variables = Variables,
            ShouldKillOnSignal = killOnSignal,
        };
        var result = await runner.RunAsync(argv);
        return result.Outcome switch
        {
            // Callers take a failure as the tool's answer, for example that a directory is inaccessible.
            ProgramOutcome.NotStarted => throw new Win32Exception(result.Error),
            ProgramOutcome.TimedOut => new(result.ExitCode, $"timed out after {timeout.TotalSeconds:0} s"),
            _ => new(result.ExitCode, $"{result.Output}\n{result.Error}".Trim()),
        };
    }
}
