using System.Diagnostics;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>Runs the real promtool from Debian's Prometheus package, which <c>./cavra test --slow</c> installs.</summary>
internal static class PromtoolRunner
{
    /// <summary>Runs promtool and returns an empty string on success, or its exit code and output on failure.</summary>
    public static async Task<string> RunAndGetErrorsAsync(string folder, string? input, params string[] arguments)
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
        var combinedOutput = string.Concat(await output);
        return tool.ExitCode == 0 && !combinedOutput.Contains("FAILED", StringComparison.Ordinal) ? "" : $"exit code {tool.ExitCode}: {combinedOutput}";
    }
}
