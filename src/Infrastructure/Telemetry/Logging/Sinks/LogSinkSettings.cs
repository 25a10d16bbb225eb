using Microsoft.Extensions.Configuration;
using Serilog.Configuration;
using Serilog.Events;
using Serilog.Extensions.Logging;

namespace Cavra.Actors.Telemetry.Logging.Sinks;

/// <summary>One validated entry of <c>Serilog:WriteTo</c>.</summary>
internal abstract class LogSinkSettings
{
    private const int DefaultQueueSize = 10_000;
    private const int MaxQueueSize = 100_000;

    /// <summary>Validates the arguments that all sinks share, and rejects unknown ones.</summary>
    /// <param name="knownArguments">The names of the sink-specific arguments.</param>
    protected LogSinkSettings(IConfigurationSection entry, params string[] knownArguments)
    {
        Arguments = entry.GetSection("Args");
        Arguments.EnsureOnlyKnownKeys([.. knownArguments, "restrictedToMinimumLevel", "queueSizeLimit"]);
        Name = $"{entry.Path} ({entry["Name"] ?? entry.Value})";
        MinimumLevel = CategoryLogLevels.ReadLevel(Arguments.GetSection("restrictedToMinimumLevel")) is { } level
            ? LevelConvert.ToSerilogLevel(level)
            : LevelAlias.Minimum;
        QueueSize = (int?)Arguments.GetSection("queueSizeLimit").ReadNumber(1, MaxQueueSize) ?? DefaultQueueSize;
    }

    /// <summary>Identifies the sink's configuration entry in error messages.</summary>
    internal string Name { get; }

    internal LogEventLevel MinimumLevel { get; }

    /// <summary>Values that must never be logged.</summary>
    internal virtual IEnumerable<string> Secrets => [];

    protected IConfigurationSection Arguments { get; }

    /// <summary>The maximum number of queued records. Further records are dropped.</summary>
    protected int QueueSize { get; }

    internal static LogSinkSettings FromConfiguration(IConfigurationSection entry)
    {
        entry.EnsureOnlyKnownKeys("Name", "Args");
        var setting = string.IsNullOrEmpty(entry.Value) ? entry.GetSection("Name") : entry;
        return setting.ReadRequiredText().ToUpperInvariant() switch
        {
            "FILE" => new FileSinkSettings(entry),
            "SEQ" => new SeqSinkSettings(entry),
            "OPENTELEMETRY" => new OpenTelemetrySinkSettings(entry),
            _ => throw setting.CreateError($"must be File, Seq or OpenTelemetry, not '{setting.Value}'."),
        };
    }

    /// <summary>Adds the sink. It must queue records and write them in the background.</summary>
    /// <param name="reportFailure">Receives the reason for each failed write. The reason must not contain a secret.</param>
    /// <returns>A resource to dispose of after the sink, or null.</returns>
    internal abstract IDisposable? ConfigureSink(LoggerSinkConfiguration writeTo, ServerLogOptions options, Action<string> reportFailure);
}
