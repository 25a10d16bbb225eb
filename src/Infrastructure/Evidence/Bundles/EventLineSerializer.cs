using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Encodings.Web;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Serializes lines of <c>events.ndjson</c>. Each line is the API's event envelope plus the event's hash. The payload is the exact text
/// that was hashed.
/// </summary>
public static class EventLineSerializer
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };
    private static readonly InstantJsonConverter InstantConverter = new();

    /// <summary>Writes an event as one line, including the line ending.</summary>
    public static void WriteLine(IBufferWriter<byte> destination, StoredEvent storedEvent, TenantId tenant, string environment, string sandboxProfile)
    {
        using (var json = new Utf8JsonWriter(destination, Options))
        {
            json.WriteStartObject();
            json.WriteString("event", storedEvent.EventType);
            json.WriteNumber("event_id", storedEvent.EventId);
            json.WriteNumber("session_id", storedEvent.SessionId.Value);
            if (storedEvent.StepNumber is { } step) json.WriteNumber("step_number", step);
            else json.WriteNull("step_number");
            json.WritePropertyName("timestamp");
            InstantConverter.Write(json, storedEvent.CreatedAt, JsonSerializerOptions.Default);
            json.WritePropertyName("payload");
            json.WriteRawValue(storedEvent.Payload, skipInputValidation: true);
            json.WriteStartObject("meta");
            json.WriteString("worker_id", storedEvent.WorkerId);
            json.WriteString("environment", environment);
            json.WriteString("sandbox_profile", sandboxProfile);
            json.WriteString("tenant_id", tenant.Value);
            json.WriteString("trace_id", storedEvent.TraceId);
            json.WriteString("actor", storedEvent.Actor);
            json.WriteEndObject();
            json.WriteString("hash", Convert.ToHexStringLower(storedEvent.Hash.AsSpan()));
            json.WriteEndObject();
        }

        destination.Write("\n"u8);
    }

    /// <summary>Parses a line. Returns null if it is not a valid event.</summary>
    public static StoredEvent? ParseLine(string line)
    {
        try
        {
            using var document = JsonDocument.Parse(line, new JsonDocumentOptions { AllowDuplicateProperties = false });
            var root = document.RootElement;
            var meta = root.GetProperty("meta");
            return new StoredEvent
            {
                SessionId = new SessionId(root.GetProperty("session_id").GetInt64()),
                EventId = root.GetProperty("event_id").GetInt64(),
                EventType = root.GetProperty("event").GetString()!,
                StepNumber = root.GetProperty("step_number") is { ValueKind: JsonValueKind.Number } step ? step.GetInt32() : null,
                Payload = root.GetProperty("payload").GetRawText(),
                Actor = meta.GetProperty("actor").GetString()!,
                WorkerId = meta.GetProperty("worker_id").GetString(),
                TraceId = meta.GetProperty("trace_id").GetString(),
                CreatedAt = root.GetProperty("timestamp").GetDateTimeOffset(),
                Hash = ImmutableCollectionsMarshal.AsImmutableArray(Convert.FromHexString(root.GetProperty("hash").GetString()!)),
            };
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentNullException)
        {
            return null;
        }
    }
}
