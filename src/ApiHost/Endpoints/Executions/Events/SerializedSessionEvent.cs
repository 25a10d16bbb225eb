using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// A session event serialized as the UTF-8 JSON envelope that clients receive. It is serialized once and shared by all sockets.
/// </summary>
internal sealed record SerializedSessionEvent(long Id, byte[] Utf8, bool IsFinal, DateTimeOffset At, string Kind)
{
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>Event categories for the delivery latency metric: approval events, step output, and all other events.</summary>
    public static readonly string[] Kinds = ["approval", "output", "transition"];

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    /// <summary>Whether the event has private output.</summary>
    public bool IsPrivate { get; private init; }

    /// <summary>The size that the feed counts, also after the output has been withheld.</summary>
    public int FullSize { get; } = Utf8.Length;

    public static SerializedSessionEvent FromStoredEvent(StoredEvent stored, SessionHead head)
    {
        var buffer = _buffer ??= new ArrayBufferWriter<byte>(4096);
        buffer.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(buffer, WriterOptions))
            WriteEnvelope(json, stored, head);
        var serialized = new SerializedSessionEvent(
            stored.EventId,
            buffer.WrittenSpan.ToArray(),
            EventTypes.IsTerminalEvent(stored.EventType),
            stored.CreatedAt,
            GetEventKind(stored.EventType))
        {
            IsPrivate = stored.EventType is EventTypes.StepOutput or EventTypes.InspectionOutput && PrivateOutput.IsInPayload(stored.Payload),
        };
        if (buffer.Capacity > 1 << 20)
            _buffer = null;
        return serialized;
    }

    /// <summary>Returns the event without its private output. It keeps its ID, because clients expect no gaps.</summary>
    public SerializedSessionEvent Withhold()
    {
        if (!IsPrivate) return this;
        var envelope = JsonNode.Parse(Utf8)!;
        var payload = envelope["payload"]!;
        var isInspection = (string?)envelope["event"] == EventTypes.InspectionOutput;
        var isFirst = isInspection || ((long)payload["offset"]! == 0 && (string?)payload["chunk_type"] != "status");
        if (!isInspection)
            payload["chunk_type"] = "status";
        payload["data"] = isFirst ? PrivateOutput.Notice + "\n" : "";
        return this with { Utf8 = Encoding.UTF8.GetBytes(envelope.ToJsonString()) };
    }

    private static string GetEventKind(string eventType) =>
        Kinds[
            eventType.StartsWith("approval.", StringComparison.Ordinal) ? 0
            : eventType == EventTypes.StepOutput ? 1
            : 2
        ];

    private static void WriteEnvelope(Utf8JsonWriter json, StoredEvent stored, SessionHead head)
    {
        json.WriteStartObject();
        json.WriteString("event", stored.EventType);
        json.WriteNumber("event_id", stored.EventId);
        json.WriteNumber("session_id", stored.SessionId.Value);
        if (stored.StepNumber is { } step) json.WriteNumber("step_number", step);
        else json.WriteNull("step_number");
        json.WritePropertyName("timestamp");
        JsonSerializer.Serialize(json, stored.CreatedAt, ApiJsonTypeCache<DateTimeOffset>.TypeInfo);
        json.WritePropertyName("payload");
        json.WriteRawValue(stored.Payload, skipInputValidation: true);
        json.WriteStartObject("meta");
        json.WriteString("worker_id", stored.WorkerId);
        json.WriteString("environment", WireNames<TargetEnvironment>.GetName(head.Environment));
        json.WriteString("sandbox_profile", head.SandboxProfile);
        json.WriteString("tenant_id", head.TenantId.Value);
        json.WriteString("trace_id", stored.TraceId);
        json.WriteString("actor", stored.Actor);
        json.WriteEndObject();
        json.WriteEndObject();
    }
}
