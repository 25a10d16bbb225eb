using System.ComponentModel;
using System.Diagnostics;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>Runs a program on the requester's machine, where the files and chart repositories of a cluster's commands are.</summary>
internal static class LocalProgram
{
    /// <summary>Returns the exit code and the standard output. Errors go to the terminal.</summary>
    internal static async Task<(int ExitCode, string Output)> RunAsync(
        ApiCommandContext call, string program, IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>>? variables = null)
    {
        var start = new ProcessStartInfo(ProgramFinder.Find(call.Context, program) ?? program, arguments)
        {
            WorkingDirectory = call.Context.CurrentDirectory,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in variables ?? [])
            start.Environment[name] = value;
        try
        {
            using var process = Process.Start(start)!;
            await using var stop = call.CancellationToken.Register(() => process.Kill(entireProcessTree: true));
            process.StandardInput.Close();
            var output = await process.StandardOutput.ReadToEndAsync(call.CancellationToken);
            await process.WaitForExitAsync(call.CancellationToken);
            return (process.ExitCode, output);
        }
        catch (Win32Exception)
        {
            throw new CliFailureException($"this needs {program} on your machine, so nothing was sent. Install it.");
        }
    }
}
