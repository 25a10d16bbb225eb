using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Telemetry.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hosting.Logging;

/// <summary>Opens a server's logs: <c>logs/NAME.log</c>, standard output unless it is a terminal, and the configured sinks.</summary>
internal static class LogFiles
{
    public static ILoggerFactory Open(ServerSettings settings, IConfiguration configuration)
    {
        var service = settings.Role switch
        {
            ClusterRole.Silo or ClusterRole.Database => "cavra-silo",
            ClusterRole.Worker => "cavra-worker",
            _ => "cavra-api",
        };
        return ServerLogs.Open(configuration, new(service, settings.Host)
        {
            File = Path.Combine(settings.Data.Logs, settings.Host + ".log"),
            UseStandardOutput = Console.IsOutputRedirected && configuration["LOG_STDOUT"] != "off",
        });
    }
}
