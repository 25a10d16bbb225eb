using System.Diagnostics;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.ConsoleTests.Source;

/// <summary>Runs command-line tools in the console's source directory.</summary>
internal static class ConsoleToolRunner
{
    public static readonly string ConsoleDirectory = Path.Combine(GeneratedDocument.Root, "src", "Console");

    public static async Task RunAsync(string program, params string[] arguments)
    {
        TestPrerequisites.RequireNode();
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = ConsoleDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        startInfo.Environment["NO_COLOR"] = "1";
        using var process = Process.Start(startInfo)!;
        var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        process.ExitCode.ShouldBe(0, string.Concat(output));
    }
}
