using Cavra.Actors.Telemetry.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Logging;

/// <summary>Where the worker's log lines go: the file of <c>--log</c>, and standard output when that is not a terminal.</summary>
internal static class WorkerLogs
{
    internal static ILoggerFactory Open(string workerId, string? file, IConfiguration configuration) => ServerLogs.Open(
        configuration,
        new("cavra-worker", workerId) { File = file, UseStandardOutput = file is null || Console.IsOutputRedirected, WorkerId = workerId });
}
