using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Checks that bwrap is version 0.7 or later, which introduced the <c>--size</c> option that every sandbox uses.</summary>
internal static class BubblewrapVersionChecker
{
    private static readonly Version MinVersion = new(0, 7);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns an error message if the program is not a supported version of bubblewrap; otherwise null.</summary>
    internal static async Task<string?> CheckVersionAsync(string program)
    {
        var runner = new ProgramRunner(CancellationToken.None, QueryTimeout) { ShouldShowErrors = true };
        var (_, output, _) = await runner.RunAsync([program, "--version"]);
        var versionText = output.StartsWith("bubblewrap ", StringComparison.Ordinal) ? output["bubblewrap ".Length..].Trim() : "";
        if (!Version.TryParse(versionText, out var version))
            return $"{program} is not bubblewrap: '{program} --version' did not print a bubblewrap version";
        return version >= MinVersion
            ? null
            : $"{program} is bubblewrap {versionText}, but {MinVersion} or newer is required. Debian 12, Ubuntu 24.04 and later releases include a supported "
                + "version";
    }
}
