using System.Diagnostics;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ConsoleTests.Source;

/// <summary>Runs command-line tools in the console's source directory.</summary>
internal static class Tools
{
    public static readonly string Folder = Path.Combine(GeneratedDocument.Root, "src", "Console");

    public static async Task Run(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        start.Environment["NO_COLOR"] = "1";
        using var process = Process.Start(start)!;
        var said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        process.ExitCode.ShouldBe(0, string.Concat(said));
    }
}
