using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hosting;

public sealed partial class ServerHost
{
    [LoggerMessage(5007, LogLevel.Information, "The {Role} is running; serving health checks and metrics on {Address}")]
    private static partial void LogStartedWithoutApi(ILogger logger, ClusterRole role, string address);

    [LoggerMessage(5305, LogLevel.Warning, "The server did not shut down cleanly after it failed to start")]
    private static partial void LogStopFailed(ILogger logger, Exception e);

    [LoggerMessage(
        5006,
        LogLevel.Warning,
        "The wall clock jumped by {Difference}. Deadlines adjust gradually (0.6 s per minute), or all at once after a "
            + "restart. Check NTP on this machine (docs/adr/0010)"
    )]
    private static partial void LogClockJumped(ILogger logger, TimeSpan difference);
}
