using Cavra.Actors.Telemetry.Logging;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Logging;

/// <summary>Where the worker's log lines go: the file of <c>--log</c>, and standard output when that is not a terminal.</summary>
internal static class WorkerLogs
{
    internal static ILoggerFactory Open(string workerId, string? file, string? level)
    {
        List<LineSink> sinks = file is null ? [] : [LineSink.ToFile(file)];
        if (file is null || Console.IsOutputRedirected)
            sinks.Add(LineSink.ToStandardOutput());
        return new LineLoggers(level, sinks, workerId);
    }
}
