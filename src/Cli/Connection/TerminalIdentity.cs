using System.Runtime.InteropServices;
using Cavra.Actors.Cli.Wrap.Processes;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Tells the server which commands come from one terminal or script, so that only those share a ticket.</summary>
internal static partial class TerminalIdentity
{
    private const int MaxPartLength = 100;

    /// <summary>A CI runner can start all of its jobs in one session.</summary>
    private static readonly string[] JobVariables =
        ["GITHUB_RUN_ID", "GITHUB_RUN_ATTEMPT", "GITHUB_JOB", "CI_JOB_ID", "BUILD_TAG", "BUILDKITE_JOB_ID", "SYSTEM_JOBID"];

    internal static string Current => field ??= string.Join('/', JobVariables.Select(Environment.GetEnvironmentVariable).OfType<string>()
        .Prepend(FindSession()).Prepend(Environment.MachineName).Select(part => Uri.EscapeDataString(part[..Math.Min(part.Length, MaxPartLength)])));

    private static string FindSession()
    {
        if (OperatingSystem.IsWindows())
            return GetConsoleWindow().ToString(CultureInfo.InvariantCulture);
        var leader = CallAncestry.GetSessionLeader();
        return FormattableString.Invariant($"{leader.Id}-{leader.StartTime}");
    }

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial nint GetConsoleWindow();
}
