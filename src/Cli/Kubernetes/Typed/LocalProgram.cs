using System.ComponentModel;
using System.Diagnostics;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>Runs a program on the requester's machine, where the files and chart repositories of a cluster's commands are.</summary>
internal static class LocalProgram
{
    /// <summary>Returns the exit code and the standard output. Errors go to the terminal.</summary>
    internal static Task<(int ExitCode, string Output)> RunAsync(
        ApiCommandContext call, string program, IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>>? variables = null)
    {
        var start = CreateStart(call, program, arguments);
        foreach (var (name, value) in variables ?? [])
            start.Environment[name] = value;
        return RunAsync(call, program, start, []);
    }

    /// <summary>Returns the exit code and the standard output. Errors are discarded.</summary>
    internal static Task<(int ExitCode, string Output)> RunQuietlyAsync(
        ApiCommandContext call, string program, IEnumerable<string> arguments, byte[] input)
    {
        var start = CreateStart(call, program, arguments);
        start.RedirectStandardError = true;
        return RunAsync(call, program, start, input);
    }

    private static ProcessStartInfo CreateStart(ApiCommandContext call, string program, IEnumerable<string> arguments) =>
        new(ProgramFinder.Find(call.Context, program) ?? program, arguments)
        {
            WorkingDirectory = call.Context.CurrentDirectory,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };

    private static async Task WriteInputAsync(Process process, byte[] input, CancellationToken cancellationToken)
    {
        try
        {
            await using var stream = process.StandardInput.BaseStream;
            await stream.WriteAsync(input, cancellationToken);
        }
        catch (IOException)
        {
            // The program has ended without reading it.
        }
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(ApiCommandContext call, string program, ProcessStartInfo start, byte[] input)
    {
        try
        {
            using var process = Process.Start(start)!;
            await using var stop = call.CancellationToken.Register(() => process.Kill(entireProcessTree: true));
            var writing = WriteInputAsync(process, input, call.CancellationToken);
            if (start.RedirectStandardError)
                process.BeginErrorReadLine();
            var output = await process.StandardOutput.ReadToEndAsync(call.CancellationToken);
            await writing;
            await process.WaitForExitAsync(call.CancellationToken);
            return (process.ExitCode, output);
        }
        catch (Win32Exception)
        {
            throw new CliFailureException($"this needs {program} on your machine, so nothing was sent. Install it.");
        }
    }
}
