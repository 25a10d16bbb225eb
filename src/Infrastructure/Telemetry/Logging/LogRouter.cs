using Cavra.Actors.Telemetry.Logging.Sinks;
using Serilog.Core;
using Serilog.Events;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// The pipeline's only direct sink. Redacts each event once, then forwards it to the JSON line outputs and the configured sinks.
/// </summary>
internal sealed class LogRouter(ServerLogOptions options, LogRedactor redactor) : ILogEventSink
{
    // Orleans' watchdog measures its first check from machine boot, so it falsely reports a stall of hours at every startup.
    private const string FalseWatchdogWarning = "Participant check thread";

    private readonly Lock _gate = new();
    private readonly LineSink? _file = options.File is null ? null : LineSink.ToFile(options.File);
    private readonly LineSink? _output = options.UseStandardOutput ? LineSink.ToStandardOutput() : null;
    private ImmutableArray<ActiveSink> _sinks = [];
    private ImmutableArray<KeyValuePair<string, string>> _properties = [];

    internal LogRedactor Redactor => redactor;

    public void Emit(LogEvent logEvent)
    {
        var record = LogRecord.Create(logEvent, redactor);
        if (record.Message.StartsWith(FalseWatchdogWarning, StringComparison.Ordinal)) return;
        var line = JsonLines.Format(record);
        _file?.Add(line);
        _output?.Add(line);
        if (_sinks.IsEmpty) return;

        var exported = record.ToLogEvent(_properties);
        // Sinks only enqueue, so this is fast. The lock prevents a reload from closing a sink while it receives a record.
        lock (_gate)
            foreach (var sink in _sinks) sink.Emit(exported);
    }

    /// <summary>Replaces the configured sinks and returns the previous ones.</summary>
    /// <param name="properties">Fields that the sinks receive with every record.</param>
    internal ImmutableArray<ActiveSink> ReplaceSinks(ImmutableArray<ActiveSink> sinks, ImmutableArray<KeyValuePair<string, string>> properties)
    {
        lock (_gate)
        {
            var previous = _sinks;
            _properties = [.. properties.Select(property => KeyValuePair.Create(property.Key, redactor.Redact(property.Value)))];
            _sinks = sinks;
            return previous;
        }
    }

    internal void CloseLines()
    {
        _file?.Dispose();
        _output?.Dispose();
    }
}
