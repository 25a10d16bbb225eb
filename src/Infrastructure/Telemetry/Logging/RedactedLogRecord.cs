using System.Diagnostics;
using Cavra.Actors.Redaction;
using Serilog.Core;
using Serilog.Events;
using Serilog.Parsing;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// A log record as every sink receives it: redacted, truncated, and using the field names in docs/reference/observability.md.
/// </summary>
internal sealed class RedactedLogRecord(DateTimeOffset timestamp, LogEventLevel level, string message)
{
    internal const int MaxTextLength = 8 * 1024;

    // The properties that Serilog.Extensions.Logging adds.
    private const string EventIdProperty = "EventId";
    private const string ScopeProperty = "Scope";

    private readonly List<KeyValuePair<string, object?>> _fields = new(16);
    private Exception? _exception;
    private ActivityTraceId _traceId;
    private ActivitySpanId _spanId;

    internal DateTimeOffset Timestamp => timestamp;

    internal LogEventLevel Level => level;

    internal string Message { get; } = TruncateText(message);

    /// <summary>Fields with unique names. A value is null, a bool, a long, a finite double or a string.</summary>
    internal IReadOnlyList<KeyValuePair<string, object?>> Fields => _fields;

    internal string? ExceptionText { get; private set; }

    /// <summary>Creates a record from a Serilog event. If conversion fails, returns a record that reports the failure.</summary>
    /// <param name="redactor">Null for an event that <see cref="ToLogEvent"/> created, which is already redacted.</param>
    internal static RedactedLogRecord FromLogEvent(LogEvent logEvent, LogRedactor? redactor)
    {
        try
        {
            return ConvertEvent(logEvent, redactor);
        }
        catch (Exception error)
        {
            // An invalid format string or a throwing ToString must not hide that something was logged.
            var record = new RedactedLogRecord(logEvent.Timestamp, logEvent.Level, $"a record could not be written: {error.GetType().Name}");
            record.AddEventIdAndCategory(logEvent);
            return record;
        }
    }

    /// <summary>Adds a field, unless the record already has one with this name.</summary>
    internal void AddField(string name, object? value)
    {
        foreach (var field in _fields)
            if (field.Key == name) return;
        _fields.Add(new(name, value));
    }

    /// <summary>Creates the event for the configured sinks. Its template is the redacted message as literal text.</summary>
    internal LogEvent ToLogEvent(ImmutableArray<KeyValuePair<string, string>> properties)
    {
        var values = new Dictionary<string, LogEventPropertyValue>(_fields.Count + properties.Length + 1, StringComparer.Ordinal);
        foreach (var (name, value) in _fields) values[name] = new ScalarValue(value);
        foreach (var (name, value) in properties) values.TryAdd(name, new ScalarValue(value));
        values[Constants.SourceContextPropertyName] = values["category"];
        var escaped = Message.Replace("{", "{{", StringComparison.Ordinal).Replace("}", "}}", StringComparison.Ordinal);
        return LogEvent.UnstableAssembleFromParts(timestamp, level, _exception, new(escaped, [new TextToken(Message)]), values, _traceId, _spanId);
    }

    private static RedactedLogRecord ConvertEvent(LogEvent logEvent, LogRedactor? redactor)
    {
        var messageProperty = LogMessageRenderer.FindMessageProperty(logEvent.MessageTemplate);
        var original = messageProperty is not null
            && logEvent.Properties.GetValueOrDefault(messageProperty) is ScalarValue { Value: string fullMessage }
            ? fullMessage
            : LogMessageRenderer.RenderMessage(logEvent);
        var redacted = redactor?.Redact(original) ?? original;
        var record = new RedactedLogRecord(logEvent.Timestamp, logEvent.Level, redacted)
        {
            _traceId = logEvent.TraceId ?? default,
            _spanId = logEvent.SpanId ?? default,
        };

        // A record's own properties are enumerated before those of its scopes, so they take precedence.
        foreach (var (property, value) in logEvent.Properties)
        {
            if (property == messageProperty || property == Constants.SourceContextPropertyName) continue;
            if ((property, value) is (EventIdProperty, StructureValue) or (ScopeProperty, SequenceValue)) continue;
            var name = LogFieldName.FromPropertyName(property);
            var isSecret = LogMessageRenderer.IsSecretField(name, value)
                || (redacted != original && IsMaskedInMessage(value, original, redacted, redactor!));
            record.AddField(name.Text, isSecret ? LogRedactor.Mask : ConvertValue(name.Text, value, redactor));
        }

        record.AddEventIdAndCategory(logEvent);
        if (logEvent.TraceId is { } trace) record.AddField("trace_id", trace.ToHexString());
        if (logEvent.Exception is { } exception) record.SetException(exception, redactor);
        return record;
    }

    // In "password={Value}", only the surrounding text shows that the value is a secret.
    private static bool IsMaskedInMessage(LogEventPropertyValue value, string original, string redacted, LogRedactor redactor) =>
        LogMessageRenderer.RenderValue(value) is { Length: >= Redactor.MinSecretLength } text
        && original.Contains(text, StringComparison.Ordinal)
        && !redacted.Contains(redactor.Redact(text), StringComparison.Ordinal);

    private static object? ConvertValue(string name, LogEventPropertyValue value, LogRedactor? redactor)
    {
        var scalar = value is ScalarValue scalarValue ? scalarValue.Value : value;
        if (scalar is null or bool or long || (scalar is double real && double.IsFinite(real)))
            return scalar;
        if (scalar is int or short) return System.Convert.ToInt64(scalar, CultureInfo.InvariantCulture);
        if (scalar is Enum enumValue)
            return LogFieldName.FormatEnumValue(enumValue);
        var text = scalar as string ?? LogMessageRenderer.RenderValue(value) ?? "";
        // Serilog captures typed ids as text.
        if (name is "session_id" or "step_number" && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            return id;
        return TruncateText(redactor?.Redact(text) ?? text);
    }

    private static string TruncateText(string text) => text.Length <= MaxTextLength ? text : text[..MaxTextLength] + "...";

    private void AddEventIdAndCategory(LogEvent logEvent)
    {
        var id = logEvent.Properties.GetValueOrDefault(EventIdProperty) as StructureValue;
        AddField("event_id", id?.Properties is [{ Name: "Id", Value: ScalarValue { Value: int number } }, ..] ? number : 0L);
        AddField("category", (logEvent.Properties.GetValueOrDefault(Constants.SourceContextPropertyName) as ScalarValue)?.Value);
    }

    private void SetException(Exception exception, LogRedactor? redactor)
    {
        var text = exception.ToString();
        ExceptionText = TruncateText(redactor?.Redact(text) ?? text);
        var summary = TruncateText(redactor?.Redact(exception.Message) ?? exception.Message);
        // Keep the original where possible, because OpenTelemetry reports its type.
        _exception = ExceptionText == text && summary == exception.Message ? exception : new RedactedException(summary, ExceptionText);
    }

    private sealed class RedactedException(string message, string text) : Exception(message)
    {
        public override string ToString() => text;
    }
}
