using Cavra.Actors.Installation.Files;
using Cavra.Actors.Telemetry.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hosting.Logging;

/// <summary>
/// Where the host's log lines go: <c>LOGS/api.log</c> (of a host with another name, its own), and standard output when that is not a terminal.
/// </summary>
internal static class LogFiles
{
    /// <summary>The loggers of all hosts in this process.</summary>
    public static ILoggerFactory Open(DataDirectory data, string host, IConfiguration configuration)
    {
        List<LineSink> sinks = [LineSink.ToFile(Path.Combine(data.Logs, host + ".log"))];
        if (Console.IsOutputRedirected && configuration["LOG_STDOUT"] != "off") sinks.Add(LineSink.ToStandardOutput());
        return new LineLoggers(configuration["LOG_LEVEL"], sinks)
        {
            // Orleans' watchdog takes the machine's start for its own last look, and at each start warns of a deadlock of hours.
            IsNoise = static message => message.StartsWith("Participant check thread", StringComparison.Ordinal),
        };
    }
}
