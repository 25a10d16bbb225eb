using System.ComponentModel;
using System.Diagnostics;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Checks that bwrap is version 0.7 or later, which introduced the <c>--size</c> option that every sandbox uses.</summary>
internal static class BubblewrapVersionChecker
{
    private static readonly Version MinVersion = new(0, 7);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns an error message if the program is not a supported version of bubblewrap; otherwise null.</summary>
    internal static async Task<string?> CheckVersionAsync(string program)
    {
        var output = await ReadVersionOutputAsync(program);
        var versionText = output.StartsWith("bubblewrap ", StringComparison.Ordinal) ? output["bubblewrap ".Length..].Trim() : "";
        if (!Version.TryParse(versionText, out var version))
            return $"{program} is not bubblewrap: '{program} --version' did not print a bubblewrap version";
        return version >= MinVersion
            ? null
            : $"{program} is bubblewrap {versionText}, but {MinVersion} or newer is required. Debian 12, Ubuntu 24.04 and later releases include a supported "
                + "version";
    }

    private static async Task<string> ReadVersionOutputAsync(string program)
    {
        using var timeoutCts = new CancellationTokenSource(QueryTimeout);
        try
        {
            var startInfo = new ProcessStartInfo(program, ["--version"]) { RedirectStandardOutput = true, UseShellExecute = false };
            using var process = Process.Start(startInfo)!;
            try
            {
                return await process.StandardOutput.ReadToEndAsync(timeoutCts.Token);
            }
            finally
            {
                process.Kill();
            }
        }
        catch (Exception error) when (error is Win32Exception or OperationCanceledException or IOException)
        {
            return "";
        }
    }
}
