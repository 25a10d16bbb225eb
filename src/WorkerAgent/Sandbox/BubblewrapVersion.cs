using System.ComponentModel;
using System.Diagnostics;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Checks that bwrap is version 0.7 or later, which introduced the <c>--size</c> option that every sandbox uses.</summary>
internal static class BubblewrapVersion
{
    private static readonly Version Oldest = new(0, 7);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    /// <summary>Returns an error message if the program is not a supported version of bubblewrap; otherwise null.</summary>
    internal static async Task<string?> Problem(string program)
    {
        var said = await Ask(program);
        var number = said.StartsWith("bubblewrap ", StringComparison.Ordinal) ? said["bubblewrap ".Length..].Trim() : "";
        if (!Version.TryParse(number, out var version))
            return $"{program} is not bubblewrap: it did not report a version ({program} --version)";
        return version >= Oldest
            ? null
            : $"{program} is bubblewrap {number}, but {Oldest} or newer is required. Debian 12, Ubuntu 24.04 and later releases include a supported "
                + "version";
    }

    private static async Task<string> Ask(string program)
    {
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            var start = new ProcessStartInfo(program, ["--version"]) { RedirectStandardOutput = true, UseShellExecute = false };
            using var process = Process.Start(start)!;
            try
            {
                return await process.StandardOutput.ReadToEndAsync(limit.Token);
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
