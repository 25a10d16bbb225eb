using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Serilog.Configuration;
using Serilog.Core;
using Serilog.Events;

namespace Cavra.Actors.Telemetry.Logging.Sinks;

/// <summary>An open sink from <c>Serilog:WriteTo</c>.</summary>
internal sealed partial class ActiveLogSink(ILogEventSink sink, LogEventLevel minimumLevel, IDisposable? resource)
{
    private static readonly TimeSpan FailureReportInterval = TimeSpan.FromMinutes(1);

    /// <summary>Opens the sink that the settings describe.</summary>
    /// <exception cref="InvalidDataException">The sink rejects its settings.</exception>
    internal static ActiveLogSink FromSettings(LogSinkSettings settings, ServerLogOptions options, ILogger logger)
    {
        long? lastReport = null;
        IDisposable? resource = null;
        try
        {
            var sink = LoggerSinkConfiguration.CreateSink(writeTo => resource = settings.ConfigureSink(writeTo, options, ReportFailure));
            return new(sink, settings.MinimumLevel, resource);
        }
        catch (Exception error) when (error is not InvalidDataException)
        {
#pragma warning disable MA0054 // The library's message can quote a header value.
            throw new InvalidDataException($"{settings.Name} has an invalid argument ({error.GetType().Name}). Check its Args.");
#pragma warning restore MA0054
        }

        // A sink writes one batch at a time, so these calls do not overlap.
        void ReportFailure(string problem)
        {
            if (lastReport is { } last && Stopwatch.GetElapsedTime(last) < FailureReportInterval)
                return;
            lastReport = Stopwatch.GetTimestamp();
            LogSinkFailed(logger, settings.Name, problem);
        }
    }

    /// <summary>Flushes and closes the sinks in parallel. Returns false if any was still busy after the timeout.</summary>
    internal static bool CloseAll(ImmutableArray<ActiveLogSink> sinks, TimeSpan timeout)
    {
        // Serilog's Dispose waits without a limit, so it runs on background threads that cannot keep the process alive.
        var threads = sinks.Select(active => new Thread(active.Close) { IsBackground = true, Name = "cavra-log-flush" }).ToList();
        var started = Stopwatch.GetTimestamp();
        threads.ForEach(thread => thread.Start());
        return threads.TrueForAll(thread => thread.Join(Math.Max(0, (int)(timeout - Stopwatch.GetElapsedTime(started)).TotalMilliseconds)));
    }

    internal void Emit(LogEvent logEvent)
    {
        if (logEvent.Level >= minimumLevel) sink.Emit(logEvent);
    }

    private void Close()
    {
        (sink as IDisposable)?.Dispose();
        resource?.Dispose();
    }

    [LoggerMessage(9404, LogLevel.Warning, "Cannot write to the log sink {Sink}: {Problem}. If this continues, the sink will lose records.")]
    private static partial void LogSinkFailed(ILogger log, string sink, string problem);
}
