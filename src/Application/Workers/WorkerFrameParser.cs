using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// Parses and validates the frames that workers send, which are untrusted input. Unknown fields are ignored; unknown enum values are
/// rejected.
/// </summary>
public static class WorkerFrameParser
{
    /// <summary>
    /// The maximum size of a frame in bytes. It allows for 32 KiB of data with every character escaped, plus the other fields.
    /// </summary>
    public const int MaxFrameBytes = 256 * 1024;

    private const int MaxIdLength = 255;
    private const char ReplacementCharacter = '\uFFFD';

    /// <summary>Parses a frame. If it is invalid, returns the error and the frame's <c>message_id</c>, if any.</summary>
    public static (AgentFrame? Frame, FrameValidationError? Fault, string? MessageId) ParseFrame(ReadOnlySpan<byte> utf8)
    {
        if (utf8.Length > MaxFrameBytes) return (null, new("$", $"a message of at most {MaxFrameBytes} bytes"), null);
        try
        {
            var frame = JsonSerializer.Deserialize(utf8, FrameJson.TypeInfo);
            if (frame is null) return (null, new("$", "an object"), null);
            return ValidateFrame(frame) is { } fault
                ? (null, fault, DiscardIfTooLong(frame.MessageId))
                : (SanitizeFrame(frame), null, frame.MessageId);
        }
        catch (Exception e) when (e is JsonException or NotSupportedException or InvalidOperationException)
        {
            return (null, FrameValidationError.ForUnreadableJson(utf8.ToArray(), e as JsonException), ReadMessageId(utf8));
        }
    }

    /// <summary>Returns the frame's first validation error, or null if it is valid.</summary>
    public static FrameValidationError? ValidateFrame(AgentFrame frame)
    {
        var kind = FrameKind.ForFrame(frame);
        if (!kind.IsSentByWorker) return FrameValidationError.ForInvalidFrameType();
        return kind.Constraints.FindInvalidMember(frame) is { } member ? FrameValidationError.ForInvalidMember(kind, member) : null;
    }

    /// <summary>Replaces NUL characters, which PostgreSQL cannot store, with the Unicode replacement character.</summary>
    public static AgentFrame SanitizeFrame(AgentFrame frame) => frame switch
    {
        StepOutputFrame output when ContainsNul(output.Data) => output with { Data = ReplaceNul(output.Data)! },
        StepResultFrame result when ContainsNul(result.Stdout) || ContainsNul(result.Stderr) || ContainsNul(result.Detail) =>
            result with { Stdout = ReplaceNul(result.Stdout), Stderr = ReplaceNul(result.Stderr), Detail = ReplaceNul(result.Detail) },
        AssignmentAckFrame ack when ContainsNul(ack.Reason) => ack with { Reason = ReplaceNul(ack.Reason) },
        PreflightFrame preflight when preflight.Checks.Any(c => ContainsNul(c.Name) || ContainsNul(c.Detail)) =>
            preflight with { Checks = [.. preflight.Checks.Select(c => new PreflightCheck(ReplaceNul(c.Name)!, c.Ok, ReplaceNul(c.Detail)))] },
        _ => frame,
    };

    private static string? ReadMessageId(ReadOnlySpan<byte> utf8)
    {
        try
        {
            var reader = new Utf8JsonReader(utf8);
            using var document = JsonDocument.ParseValue(ref reader);
            return
                document.RootElement.ValueKind == JsonValueKind.Object
                && document.RootElement.TryGetProperty("message_id", out var id)
                && id.ValueKind == JsonValueKind.String
                ? DiscardIfTooLong(id.GetString())
                : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static string? DiscardIfTooLong(string? id) => id is { Length: > MaxIdLength } ? null : id;

    private static bool ContainsNul(string? text) => text?.Contains('\0', StringComparison.Ordinal) == true;

    private static string? ReplaceNul(string? text) => text?.Replace('\0', ReplacementCharacter);
}
