using System.Buffers;
using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>
/// One log record as one line of JSON, whatever its values hold. Every process writes the same members; the trace is that of the record's own session
/// or, where it has none, that of the span in which it was written. Reused by its thread.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Its writer holds nothing but the buffer, and lives as long as its thread.")]
internal sealed class JsonLines
{
    private const int LongestText = 8 * 1024;
    private const int MostNames = 4096;
    private static readonly ConcurrentDictionary<string, string> Members = new(StringComparer.Ordinal);

    [ThreadStatic]
    private static JsonLines? t_free;

    private readonly ArrayBufferWriter<byte> _buffer = new(2 * 1024);
    private readonly List<string> _written = [];
    private readonly Utf8JsonWriter _json;

    private JsonLines() => _json = new(_buffer, new() { Encoder = JavaScriptEncoder.Default, SkipValidation = true });

    /// <summary>Begins a line. A value that logs while it is written gets another.</summary>
    internal static JsonLines Begin(LogLevel level, string message)
    {
        var line = t_free ?? new();
        t_free = null;
        line._buffer.ResetWrittenCount();
        line._written.Clear();
        line._json.Reset();
        line._json.WriteStartObject();
        Span<char> timestamp = stackalloc char[WireTime.Length];
        WireTime.Write(DateTimeOffset.UtcNow, timestamp);
        line._json.WriteString("timestamp"u8, timestamp);
        line._json.WriteString("level"u8, Level(level));
        line._json.WriteString("message"u8, Bounded(message));
        return line;
    }

    /// <summary>Adds the named values of a record or of a scope.</summary>
    internal void AddAll<TState>(TState state)
    {
        if (state is IReadOnlyList<KeyValuePair<string, object?>> list)
            for (var at = 0; at < list.Count; at++) Add(list[at]);
        else if (state is IEnumerable<KeyValuePair<string, object?>> values)
            foreach (var value in values) Add(value);
    }

    /// <summary>Adds a member, unless the line has it.</summary>
    internal void Add(string member, object? value)
    {
        if (_written.Contains(member)) return;
        _written.Add(member);
        switch (value)
        {
            case string text when !IsNumbered(member):
                _json.WriteString(member, Bounded(text));
                break;
            case null:
                _json.WriteNull(member);
                break;
            case bool flag:
                _json.WriteBoolean(member, flag);
                break;
            case int or long or short:
                _json.WriteNumber(member, Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case double real when double.IsFinite(real):
                _json.WriteNumber(member, real);
                break;
            case Enum choice:
                _json.WriteString(member, Member(choice.ToString()));
                break;
            case not null when IsNumbered(member) && long.TryParse(value.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var number):
                _json.WriteNumber(member, number);
                break;
            case IEnumerable items and not string:
                _json.WriteString(member, Bounded(string.Join(", ", items.Cast<object>().Take(LongestText))));
                break;
            default:
                _json.WriteString(member, Bounded(Convert.ToString(value, CultureInfo.InvariantCulture) ?? ""));
                break;
        }
    }

    /// <summary>The record as UTF-8 with a line feed; good until this thread begins the next.</summary>
    internal ReadOnlySpan<byte> End(Exception? exception = null)
    {
        if (!_written.Contains("trace_id") && Activity.Current is { } span) _json.WriteString("trace_id"u8, span.TraceId.ToHexString());
        if (exception is not null) _json.WriteString("exception"u8, Bounded(exception.ToString()));
        _json.WriteEndObject();
        _json.Flush();
        _buffer.Write("\n"u8);
        t_free = this;
        return _buffer.WrittenSpan;
    }

    private void Add(KeyValuePair<string, object?> value)
    {
        if (value.Key == "{OriginalFormat}") return;
        // Libraries name values as they like ("Sending {Message}"); many readers of JSON refuse an object with a name twice.
        var member = Member(value.Key);
        Add(member is "timestamp" or "level" or "message" or "exception" ? "given_" + member : member, value.Value);
    }

    // Typed ids are numbers on every line.
    private static bool IsNumbered(string member) => member is "session_id" or "step_number";

    private static string Member(string name)
    {
        if (Members.TryGetValue(name, out var member)) return member;
        member = JsonNamingPolicy.SnakeCaseLower.ConvertName(name.TrimStart('@', '$'));
        if (Members.Count < MostNames) Members[name] = member;
        return member;
    }

    private static ReadOnlySpan<byte> Level(LogLevel level) => level switch
    {
        LogLevel.Trace => "TRACE"u8,
        LogLevel.Debug => "DEBUG"u8,
        LogLevel.Information => "INFO"u8,
        LogLevel.Warning => "WARN"u8,
        _ => "ERROR"u8,
    };

    private static string Bounded(string text) => text.Length <= LongestText ? text : text[..LongestText] + "...";
}
