using System.Diagnostics;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.SystemTests.Up;

/// <summary>
/// Runs <c>cavra up</c> and its real child processes in a temporary directory, and runs other CLI commands in that directory.
/// </summary>
internal sealed class UpProcessHarness : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);
    public static readonly Poller Poller = new(WaitTimeout, TimeSpan.FromMilliseconds(50));
    private readonly List<string> _lines = [];
    private Process? _up;

    public UpProcessHarness() =>
        // The PostgreSQL user needs permission to traverse the directory.
        File.SetUnixFileMode(Folder, File.GetUnixFileMode(Folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);

    public string Folder { get; } = Directory.CreateTempSubdirectory("cavra-up-").FullName;

    public DataDirectory Data => DataDirectory.FromConfiguredPath(null, Folder);

    /// <summary>The environment variables for processes that are started later.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public bool HasExited => _up!.HasExited;

    public async ValueTask DisposeAsync()
    {
        if (_up is { HasExited: false }) await StopWithSignalAsync("TERM");
        await RunCommandAsync("down");
        _up?.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Sends a signal to <c>cavra up</c>, waits for it to exit, and returns its exit code.</summary>
    public async Task<int> StopWithSignalAsync(string signal)
    {
        RunningInstallation.SendSignal(_up!, signal);
        await _up!.WaitForExitAsync().WaitAsync(WaitTimeout);
        return _up.ExitCode;
    }

    // Check the command line, because there is no init process here and an unreaped process keeps its `/proc` directory.
    public static bool IsProcessAlive(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Length > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Starts <c>cavra up</c> and waits until it is ready.</summary>
    public async Task StartAsync()
    {
        TestPrerequisites.RequireSandbox();
        _up = StartCli("up");
        _up.OutputDataReceived += (_, line) =>
        {
            lock (_lines) _lines.Add(line.Data ?? "(end)");
        };
        _up.BeginOutputReadLine();
        await WaitForOutputAsync("Cavra Actors is running.");
    }

    /// <summary>Runs another CLI command to completion and returns its exit code and output.</summary>
    public async Task<(int Code, string Output)> RunCommandAsync(params string[] arguments)
    {
        using var process = StartCli(arguments);
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync().WaitAsync(WaitTimeout);
        return (process.ExitCode, await output + await error);
    }

    private Process StartCli(params string[] arguments)
    {
        var cli = Path.Combine(AppContext.BaseDirectory, "..", "..", "Cli", new DirectoryInfo(AppContext.BaseDirectory).Name, "Cavra.Actors.Cli.dll");
        var start = new ProcessStartInfo("dotnet", [Path.GetFullPath(cli), .. arguments])
        {
            WorkingDirectory = Folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = arguments[0] != "up" || _up is not null,
        };
        start.Environment["CAVRA_API_PORT"] = "0";
        start.Environment["CAVRA_AGENT_PORT"] = "0";
        start.Environment["CAVRA_HOME"] = WorkingCopy.Root;
        start.Environment.Remove("CAVRA_DATA");
        foreach (var (name, value) in Variables) start.Environment[name] = value;
        return Process.Start(start)!;
    }

    /// <summary>Waits until <c>cavra up</c> has printed the given text.</summary>
    public Task WaitForOutputAsync(string text) => Poller.UntilAsync(() =>
    {
        if (_up!.HasExited) throw new InvalidOperationException("up ended:\n" + GetOutput());
        return GetOutput().Contains(text, StringComparison.Ordinal);
    }, $"up to print '{text}'");

    private string GetOutput()
    {
        lock (_lines) return string.Join('\n', _lines);
    }
}
