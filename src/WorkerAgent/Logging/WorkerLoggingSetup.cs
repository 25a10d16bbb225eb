using Cavra.Actors.Telemetry.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Logging;

/// <summary>
/// Creates the worker's logger factory. Logs go to the <c>--log</c> file, and to standard output if there is no file or the output is
/// redirected.
/// </summary>
internal static class WorkerLoggingSetup
{
    internal static ILoggerFactory CreateLoggerFactory(string workerId, string? file, IConfiguration configuration) => ServerLogs.Create(
        configuration,
        new("cavra-worker", workerId) { FilePath = file, UseStandardOutput = file is null || Console.IsOutputRedirected, WorkerId = workerId });
}
