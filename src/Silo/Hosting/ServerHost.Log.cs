using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hosting;

public sealed partial class ServerHost
{
    [LoggerMessage(5007, LogLevel.Information, "The {Role} runs; health and metrics on {Address}")]
    private static partial void StartedWithoutApi(ILogger logger, ClusterRole role, string address);

    [LoggerMessage(5305, LogLevel.Warning, "The host did not stop in order after its start had failed")]
    private static partial void StopFailed(ILogger logger, Exception e);

    [LoggerMessage(
        5006,
        LogLevel.Warning,
        "The wall clock was set by {Difference}. Deadlines follow it by 1 % of the time that goes by; a restart takes it as it is now. Check NTP on this machine (docs/adr/0010)"
    )]
    private static partial void ClockStepped(ILogger logger, TimeSpan difference);
}
