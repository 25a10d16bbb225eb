using System.Diagnostics;
using Cavra.Actors.Testing;
using Cavra.Actors.Wire;

namespace Cavra.Actors.SystemTests.Investigations;

/// <summary>Runs the CLI as a process, on a pseudo-terminal from <c>script</c> or with pipes, and reads its prompts.</summary>
internal sealed class GuidedCliProcess : IDisposable
{
    private readonly Process _process;
    private readonly StringBuilder _output = new();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(2));
    private int _position;

    internal GuidedCliProcess(RunningInstallation installation, bool hasTerminal, params string[] arguments)
    {
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var command = $"exec {ShellQuoting.FormatCommand(["dotnet", cli, .. arguments])} 2>&1";
        var start = hasTerminal ? new ProcessStartInfo("script", ["-qec", command, "/dev/null"]) : new("sh", ["-c", command]);
        (start.RedirectStandardInput, start.RedirectStandardOutput) = (true, true);
        using var client = installation.CreateClient();
        start.Environment["CAVRA_API"] = installation.Dev.Api;
        start.Environment["CAVRA_TOKEN"] = client.DefaultRequestHeaders.Authorization!.Parameter;
        start.Environment["TERM"] = "dumb";
        start.Environment["VISUAL"] = "sed -i s/before/after/";
        _process = Process.Start(start)!;
    }

    internal string Output => _output.ToString().ReplaceLineEndings("\n");

    /// <summary>Waits for the next occurrence of a text.</summary>
    private async Task WaitForAsync(string text)
    {
        var buffer = new char[4096];
        while (_output.ToString().IndexOf(text, _position, StringComparison.Ordinal) < 0)
        {
            var count = await _process.StandardOutput.ReadAsync(buffer, _timeout.Token);
            count.ShouldBePositive($"the CLI ended before it printed '{text}':\n{Output}");
            _output.Append(buffer, 0, count);
        }

        _position = _output.ToString().IndexOf(text, _position, StringComparison.Ordinal) + text.Length;
    }

    internal async Task AnswerAsync(string prompt, string keys)
    {
        await WaitForAsync(prompt);
        await _process.StandardInput.WriteAsync(keys);
    }

    internal async Task PipeAsync(string input)
    {
        await _process.StandardInput.WriteAsync(input);
        _process.StandardInput.Close();
    }

    internal async Task<int> WaitForExitAsync()
    {
        _output.Append(await _process.StandardOutput.ReadToEndAsync(_timeout.Token));
        await _process.WaitForExitAsync(_timeout.Token);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
        _timeout.Dispose();
    }
}
