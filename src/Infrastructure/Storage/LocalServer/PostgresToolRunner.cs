using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>Runs a PostgreSQL or system tool to completion, with a clean environment and a timeout.</summary>
internal static class PostgresToolRunner
{
    private const string SearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    internal sealed record PostgresToolResult(int ExitCode, string Output)
    {
        internal bool Succeeded => ExitCode == 0;
    }

    internal static Task<PostgresToolResult> RunToolAsync(
        IReadOnlyList<string> argv, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        RunToolAsync(argv, timeout, killOnSignal: false, cancellationToken);

    /// <summary>Runs the tool and returns its exit code and combined output.</summary>
    /// <param name="killOnSignal">
    /// Whether SIGTERM or SIGINT to this process also kills the tool. Use it for long commands that run before Cavra installs its signal
    /// handlers.
    /// </param>
    internal static async Task<PostgresToolResult> RunToolAsync(
        IReadOnlyList<string> argv, TimeSpan timeout, bool killOnSignal, CancellationToken cancellationToken)
    {
        var startInfo = new ProcessStartInfo(argv[0])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            WorkingDirectory = "/",
        };
        foreach (var argument in argv.Skip(1)) startInfo.ArgumentList.Add(argument);
        // Inherited variables such as PGDATA and PGOPTIONS must not affect the private cluster.
        startInfo.Environment.Clear();
        startInfo.Environment["PATH"] = SearchPath;
        startInfo.Environment["LC_ALL"] = "C.UTF-8";
        // Without these thresholds, glibc returns memory to the kernel after each statement and requests it again, which costs a fifth of
        // the server's time.
        startInfo.Environment["GLIBC_TUNABLES"] = "glibc.malloc.trim_threshold=4194304:glibc.malloc.mmap_threshold=1048576";

        using var process = Process.Start(startInfo) ?? throw new InvalidOperationException($"{argv[0]} did not start.");
        using var onTerminate = killOnSignal ? PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => KillProcessTree(process)) : null;
        using var onInterrupt = killOnSignal ? PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => KillProcessTree(process)) : null;
        process.StandardInput.Close();
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(timeout);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(timeoutSource.Token);
            var error = process.StandardError.ReadToEndAsync(timeoutSource.Token);
            await process.WaitForExitAsync(timeoutSource.Token);
            return new(process.ExitCode, (await output + await error).Trim());
        }
        catch (OperationCanceledException)
        {
            KillProcessTree(process);
            cancellationToken.ThrowIfCancellationRequested();
            return new(-1, $"timed out after {timeout.TotalSeconds:0} s");
        }
    }

    private static void KillProcessTree(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (Exception e) when (e is InvalidOperationException or Win32Exception or AggregateException)
        {
            // The process has already exited.
        }
    }
}
