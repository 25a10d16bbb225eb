using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Terminals;

/// <summary>Closes the CLI's terminal while a text is typed, but not yet entered.</summary>
internal static class TerminalCloser
{
    /// <summary>Returns the CLI's exit code, or "running" if it does not end.</summary>
    internal static async Task<string> RunAsync(bool sendsHangup, DataDirectory data, string prompt, string text, params string[] arguments)
    {
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var script = Path.Combine(WorkingCopy.Root, "tests/System/Terminals/close_terminal.py");
        var home = Directory.CreateTempSubdirectory("cavra-terminal-").FullName;
        string[] variables = ["-u", "CI", "TERM=xterm", $"CAVRA_DATA={data.Root}", $"XDG_CONFIG_HOME={home}", $"XDG_STATE_HOME={home}"];
        try
        {
            string[] command = ["python3", script, sendsHangup ? "hangup" : "silent", prompt, text, "dotnet", cli, .. arguments];
            return (await SetupProgramRunner.RunAsync(home, "env", [.. variables, .. command])).Trim();
        }
        finally
        {
            Directory.Delete(home, recursive: true);
        }
    }
}
