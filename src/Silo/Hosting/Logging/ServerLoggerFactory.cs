using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Telemetry.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Hosting.Logging;

/// <summary>Opens a server's logs: <c>logs/NAME.log</c>, standard output unless it is a terminal, and the configured sinks.</summary>
internal static class ServerLoggerFactory
{
    public static ILoggerFactory Create(ServerSettings settings, IConfiguration configuration)
    {
        var service = settings.Role switch
        {
            ClusterRole.Silo or ClusterRole.Database => "cavra-silo",
            ClusterRole.Worker => "cavra-worker",
            _ => "cavra-api",
        };
        return ServerLogs.Create(configuration, new(service, settings.ServerName)
        {
            FilePath = Path.Combine(settings.Data.LogsDirectory, settings.ServerName + ".log"),
            UseStandardOutput = Console.IsOutputRedirected && configuration["LOG_STDOUT"] != "off",
        });
    }
}
