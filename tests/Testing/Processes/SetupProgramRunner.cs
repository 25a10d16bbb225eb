using System.Diagnostics;

namespace Cavra.Actors.Testing;

/// <summary>Runs external programs that install or prepare test dependencies.</summary>
public static class SetupProgramRunner
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Runs a program to completion and returns its standard output. Throws on a nonzero exit code.</summary>
    public static async Task<string> RunAsync(string folder, string program, params string[] arguments)
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(startInfo)!;
        using var timeout = new CancellationTokenSource(CommandTimeout);
        var output = process.StandardOutput.ReadToEndAsync(timeout.Token);
        var error = await process.StandardError.ReadToEndAsync(timeout.Token);
        await process.WaitForExitAsync(timeout.Token);
        if (process.ExitCode != 0) throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} failed: {error}{await output}");
        return await output;
    }
}
