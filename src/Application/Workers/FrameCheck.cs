using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// Parses and validates the frames that workers send, which are untrusted input. Unknown fields are ignored; unknown enum values are
/// rejected.
/// </summary>
public static class FrameCheck
{
    /// <summary>
    /// The maximum size of a frame in bytes. It allows for 32 KiB of data with every character escaped, plus the other fields.
    /// </summary>
    public const int MaxFrameBytes = 256 * 1024;

    private const int MaxId = 255;
    private const char Replacement = '\uFFFD';

    /// <summary>Parses a frame. If it is invalid, returns the error and the frame's <c>message_id</c>, if any.</summary>
    public static (AgentFrame? Frame, FrameFault? Fault, string? MessageId) Read(ReadOnlySpan<byte> utf8)
    {
        if (utf8.Length > MaxFrameBytes) return (null, new("$", $"a frame of at most {MaxFrameBytes} bytes"), null);
        try
        {
            if (JsonSerializer.Deserialize(utf8, FrameJson.TypeInfo) is not { } frame) return (null, new("$", "an object"), null);
            return Fault(frame) is { } fault ? (null, fault, Bounded(frame.MessageId)) : (Clean(frame), null, frame.MessageId);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException)
        {
            return (null, FrameFault.Of(utf8.ToArray(), e as JsonException), MessageId(utf8));
        }
    }

    /// <summary>Returns the frame's first validation error, or null if it is valid.</summary>
    public static FrameFault? Fault(AgentFrame frame)
    {
        var kind = FrameKind.Of(frame);
        if (!kind.GoesUp) return FrameFault.OfType();
        return kind.Bounds.Fault(frame) is { } member ? FrameFault.Of(kind, member) : null;
    }

    /// <summary>Replaces NUL characters, which PostgreSQL cannot store, with the Unicode replacement character.</summary>
    public static AgentFrame Clean(AgentFrame frame) => frame switch
    {
        StepOutputFrame output when HasNul(output.Data) => output with { Data = NoNul(output.Data)! },
        StepResultFrame result when HasNul(result.Stdout) || HasNul(result.Stderr) || HasNul(result.Detail) =>
            result with { Stdout = NoNul(result.Stdout), Stderr = NoNul(result.Stderr), Detail = NoNul(result.Detail) },
        AssignmentAckFrame ack when HasNul(ack.Reason) => ack with { Reason = NoNul(ack.Reason) },
        PreflightFrame preflight when preflight.Checks.Any(c => HasNul(c.Name) || HasNul(c.Detail)) =>
            preflight with { Checks = [.. preflight.Checks.Select(c => new PreflightCheck(NoNul(c.Name)!, c.Ok, NoNul(c.Detail)))] },
        _ => frame,
    };

    private static string? MessageId(ReadOnlySpan<byte> utf8)
    {
        try
        {
            var reader = new Utf8JsonReader(utf8);
            using var document = JsonDocument.ParseValue(ref reader);
            return
                document.RootElement.ValueKind == JsonValueKind.Object
                && document.RootElement.TryGetProperty("message_id", out var id)
                && id.ValueKind == JsonValueKind.String
                ? Bounded(id.GetString())
                : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string? Bounded(string? id) => id is { Length: > MaxId } ? null : id;

    private static bool HasNul(string? text) => text?.Contains('\0', StringComparison.Ordinal) == true;

    private static string? NoNul(string? text) => text?.Replace('\0', Replacement);
}
