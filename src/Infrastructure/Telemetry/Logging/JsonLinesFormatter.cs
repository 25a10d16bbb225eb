using System.Buffers;
using System.Text.Encodings.Web;
using Cavra.Actors.Wire;
using Serilog.Events;
using Serilog.Formatting;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>Formats a log record as one line of JSON (docs/reference/observability.md).</summary>
internal sealed class JsonLinesFormatter : ITextFormatter
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? t_buffer;

    [ThreadStatic]
    private static Utf8JsonWriter? t_json;

    /// <summary>
    /// Returns the record as a UTF-8 line, including the line feed. The bytes are valid only until this thread formats the next record.
    /// </summary>
    internal static ReadOnlySpan<byte> FormatRecord(RedactedLogRecord record)
    {
        var buffer = t_buffer ??= new(2 * 1024);
        var json = t_json ??= new(buffer, new() { Encoder = JavaScriptEncoder.Default, SkipValidation = true });
        buffer.ResetWrittenCount();
        json.Reset();
        json.WriteStartObject();
        Span<char> timestamp = stackalloc char[WireTimeFormatter.Length];
        WireTimeFormatter.WriteTimestamp(record.Timestamp.ToUniversalTime(), timestamp);
        json.WriteString("timestamp"u8, timestamp);
        json.WriteString("level"u8, GetLevelName(record.Level));
        json.WriteString("message"u8, record.Message);
        for (var index = 0; index < record.Fields.Count; index++)
        {
            var (name, value) = record.Fields[index];
            if (value is long number) json.WriteNumber(name, number);
            else if (value is double real) json.WriteNumber(name, real);
            else if (value is bool flag) json.WriteBoolean(name, flag);
            else json.WriteString(name, (string?)value);
        }

        if (record.ExceptionText is { } exception) json.WriteString("exception"u8, exception);
        json.WriteEndObject();
        json.Flush();
        buffer.Write("\n"u8);
        return buffer.WrittenSpan;
    }

    /// <summary>Writes the event as a JSON line. This is the default format of the File sink.</summary>
    public void Format(LogEvent logEvent, TextWriter output) =>
        output.Write(Encoding.UTF8.GetString(FormatRecord(RedactedLogRecord.FromLogEvent(logEvent, redactor: null))));

    private static ReadOnlySpan<byte> GetLevelName(LogEventLevel level) => level switch
    {
        LogEventLevel.Verbose => "TRACE"u8,
        LogEventLevel.Debug => "DEBUG"u8,
        LogEventLevel.Information => "INFO"u8,
        LogEventLevel.Warning => "WARN"u8,
        _ => "ERROR"u8,
    };
}
