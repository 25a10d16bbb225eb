using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>Runs a PostgreSQL or system tool to completion, with a clean environment and a timeout.</summary>
internal static class ServerCommand
{
    private const string SearchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    internal sealed record Result(int ExitCode, string Output)
    {
        internal bool Succeeded => ExitCode == 0;
    }

    internal static Task<Result> RunAsync(IReadOnlyList<string> argv, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        RunAsync(argv, timeout, endsWithThisProcess: false, cancellationToken);

    /// <summary>Runs the tool and returns its exit code and combined output.</summary>
    /// <param name="endsWithThisProcess">
    /// Whether SIGTERM or SIGINT to this process also kills the tool. Use it for long commands that run before Cavra installs its signal
    /// handlers.
    /// </param>
    internal static async Task<Result> RunAsync(
        IReadOnlyList<string> argv, TimeSpan timeout, bool endsWithThisProcess, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(argv[0])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
            WorkingDirectory = "/",
        };
        foreach (var argument in argv.Skip(1)) start.ArgumentList.Add(argument);
        // Inherited variables such as PGDATA and PGOPTIONS must not affect the private cluster.
        start.Environment.Clear();
        start.Environment["PATH"] = SearchPath;
        start.Environment["LC_ALL"] = "C.UTF-8";
        // Without these thresholds, glibc returns memory to the kernel after each statement and requests it again, which costs a fifth of
        // the server's time.
        start.Environment["GLIBC_TUNABLES"] = "glibc.malloc.trim_threshold=4194304:glibc.malloc.mmap_threshold=1048576";

        using var process = Process.Start(start) ?? throw new InvalidOperationException($"{argv[0]} did not start.");
        using var onTerminate = endsWithThisProcess ? PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Kill(process)) : null;
        using var onInterrupt = endsWithThisProcess ? PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => Kill(process)) : null;
        process.StandardInput.Close();
        using var bounded = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bounded.CancelAfter(timeout);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(bounded.Token);
            var error = process.StandardError.ReadToEndAsync(bounded.Token);
            await process.WaitForExitAsync(bounded.Token);
            return new(process.ExitCode, (await output + await error).Trim());
        }
        catch (OperationCanceledException)
        {
            Kill(process);
            cancellationToken.ThrowIfCancellationRequested();
            return new(-1, $"timed out after {timeout.TotalSeconds:0} s");
        }
    }

    private static void Kill(Process process)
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
