using System.Diagnostics;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>The real promtool and Prometheus (Debian's package; <c>./cavra test --slow</c> installs it).</summary>
internal static class Prometheus
{
    /// <summary>Runs promtool; empty when all is well, else what it says.</summary>
    public static async Task<string> Promtool(string folder, string? input, params string[] arguments)
    {
        using var tool = Process.Start(new ProcessStartInfo("promtool", arguments)
        {
            UseShellExecute = false,
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync());
        await tool.StandardInput.WriteAsync(input);
        tool.StandardInput.Close();
        await tool.WaitForExitAsync();
        var said = string.Concat(await output);
        return tool.ExitCode == 0 && !said.Contains("FAILED", StringComparison.Ordinal) ? "" : $"exit code {tool.ExitCode}: {said}";
    }
}
