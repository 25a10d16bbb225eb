using System.Diagnostics;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Runs system utilities such as <c>ip</c> and <c>ssh-keygen</c>.</summary>
internal static class SystemProgramRunner
{
    private static readonly TimeSpan RunTimeout = TimeSpan.FromSeconds(60);
    private static readonly string[] SearchDirectories = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];

    /// <summary>Returns the full path of a program, even if the caller's <c>PATH</c> does not include <c>sbin</c>.</summary>
    /// <exception cref="DemoHostException">The program is not installed.</exception>
    internal static string FindExecutable(string name) =>
        SearchDirectories.Select(f => Path.Combine(f, name)).FirstOrDefault(File.Exists)
        ?? throw new DemoHostException("demo_program_missing", $"{name} is not installed. Run ./cavra demo hosts to install it.");

    /// <summary>Runs a program to completion and returns its standard output.</summary>
    /// <exception cref="DemoHostException">
    /// The program failed or timed out. For a failure, the message includes the last line of standard error.
    /// </exception>
    internal static async Task<string> RunAsync(string name, IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        var startInfo = new ProcessStartInfo(FindExecutable(name), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(startInfo)!;
        process.StandardInput.Close();
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(RunTimeout);
        try
        {
            var error = process.StandardError.ReadToEndAsync(timeout.Token);
            var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
            await process.WaitForExitAsync(timeout.Token);
            if (process.ExitCode == 0) return output;
            var reason = (await error).Trim().Split('\n')[^1];
            throw new DemoHostException("demo_program_failed", $"{name} {string.Join(' ', startInfo.ArgumentList)} failed: {reason}");
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            cancellationToken.ThrowIfCancellationRequested();
            throw new DemoHostException("demo_program_failed", $"{name} timed out after {RunTimeout.TotalSeconds:0} s.");
        }
    }
}
