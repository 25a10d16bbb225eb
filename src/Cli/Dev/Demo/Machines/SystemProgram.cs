using System.Diagnostics;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Runs system utilities such as <c>ip</c> and <c>ssh-keygen</c>.</summary>
internal static class SystemProgram
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private static readonly string[] Folders = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];

    /// <summary>Returns the full path of a program, even if the caller's <c>PATH</c> does not include <c>sbin</c>.</summary>
    /// <exception cref="MachineException">The program is not installed.</exception>
    internal static string Find(string name) =>
        Folders.Select(f => Path.Combine(f, name)).FirstOrDefault(File.Exists)
        ?? throw new MachineException("demo_program_missing", $"{name} is not installed. Run ./cavra demo hosts to install it.");

    /// <summary>Runs a program to completion and returns its standard output.</summary>
    /// <exception cref="MachineException">
    /// The program failed or timed out. For a failure, the message includes the last line of standard error.
    /// </exception>
    internal static async Task<string> RunAsync(string name, IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(Find(name), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            var error = process.StandardError.ReadToEndAsync(limit.Token);
            var output = await process.StandardOutput.ReadToEndAsync(limit.Token);
            await process.WaitForExitAsync(limit.Token);
            if (process.ExitCode == 0) return output;
            var reason = (await error).Trim().Split('\n')[^1];
            throw new MachineException("demo_program_failed", $"{name} {string.Join(' ', start.ArgumentList)} failed: {reason}");
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            cancellationToken.ThrowIfCancellationRequested();
            throw new MachineException("demo_program_failed", $"{name} timed out after {Limit.TotalSeconds:0} s.");
        }
    }
}
