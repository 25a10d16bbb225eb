using System.Diagnostics;

namespace Cavra.Actors.Simulation;

/// <summary>Runs the simulator in a separate process.</summary>
internal static class SimulatorProcess
{
    public static async Task<(int Code, string Output)> RunSimulatorAsync(params string[] arguments)
    {
        var build = new DirectoryInfo(AppContext.BaseDirectory).Name;
        var dll = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", "..", "Simulator", build, "Cavra.Actors.Simulator.dll"));
        using var process = Process.Start(
            new ProcessStartInfo("dotnet", [dll, .. arguments])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                UseShellExecute = false,
            }
        )!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output + await errors);
    }
}
