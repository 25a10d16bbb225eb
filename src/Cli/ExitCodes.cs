namespace Cavra.Actors.Cli;

/// <summary>The CLI's exit codes. A command that watches a run exits with the run's state.</summary>
internal static class ExitCodes
{
    /// <summary>The command succeeded, or the watched run completed.</summary>
    internal const int Ok = 0;

    /// <summary>The request was rejected, the server was unreachable, or the watched run failed.</summary>
    internal const int Failed = 1;

    /// <summary>The command line is invalid, and nothing was done.</summary>
    internal const int Usage = 2;

    /// <summary>The run was cancelled.</summary>
    internal const int Cancelled = 3;

    /// <summary>The run is paused or waiting for a person.</summary>
    internal const int NeedsHuman = 4;

    /// <summary>The CLI stopped watching, but the run is still active.</summary>
    internal const int StillRunning = 5;

    internal const string HelpText =
        "Exit codes: 0 (completed), 1 (failed, or a server or connection error), 2 (usage error), 3 (cancelled), 4 (paused or waiting for a person), "
            + "5 (still running).";

    /// <summary>Returns the exit code for a session state.</summary>
    internal static int FromSessionState(string? state) => state switch
    {
        "completed" => Ok,
        "failed" => Failed,
        "cancelled" => Cancelled,
        "paused" or "waiting_for_approval" => NeedsHuman,
        _ => StillRunning,
    };
}
