using System.Buffers;
using System.Text.Encodings.Web;
using Cavra.Actors.Application.Workers.Frames;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers;

/// <summary>Reads and writes the JSON frames of one channel. One reader and one writer may use it at the same time.</summary>
/// <param name="link">The channel.</param>
/// <param name="isBatched">Whether a message holds several frames, one per line, and plans are sent only once.</param>
public sealed class FrameMessageCodec(WorkerChannelLink link, bool isBatched)
{
    /// <summary>The largest batched message that a worker may send.</summary>
    public const int MaxMessageBytes = 1 << 20;

    private const int MaxBatchBytes = 64 * 1024;
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private readonly ChannelPlanCache _plans = new();
    private volatile bool _isPlanUnknown;
    private bool _canCompressPlans;

    /// <summary>Enables the encodings that the worker supports. Call this before writing the first message.</summary>
    public void UseCapabilitiesOf(WorkerView? worker) =>
        _canCompressPlans = worker?.Capabilities.Contains(SessionPlan.CompressedPlanCapability) ?? false;

    /// <summary>Returns the valid frames of a message, and responds to each invalid frame with <c>malformed_frame</c>.</summary>
    public IReadOnlyList<SessionFrame> ReadMessage(ReadOnlySpan<byte> message)
    {
        var frames = new List<SessionFrame>();
        while (!message.IsEmpty)
        {
            var end = isBatched ? message.IndexOf((byte)'\n') : -1;
            var line = end < 0 ? message : message[..end];
            message = end < 0 ? default : message[(end + 1)..];
            if (line.IsEmpty) continue;
            var (frame, fault, messageId) = WorkerFrameParser.ParseFrame(line);
            if (frame is SessionFrame sessionFrame)
            {
                if (sessionFrame is AssignmentAckFrame { Accepted: false, Reason: "unknown_plan" }) _isPlanUnknown = true;
                frames.Add(sessionFrame);
            }
            else if (fault is not null)
            {
                link.RejectMalformedFrame(messageId, fault);
            }
        }

        return frames;
    }

    /// <summary>Writes the next message into an empty buffer. Returns false if no frame is waiting.</summary>
    public bool TryWriteMessage(ArrayBufferWriter<byte> buffer)
    {
        if (!link.TryDequeueOutbound(out var frame))
            return false;
        using var json = new Utf8JsonWriter(buffer, WriterOptions);
        while (true)
        {
            JsonSerializer.Serialize(json, frame is AssignFrame assign ? ShrinkAssignment(assign) : frame, FrameJson.TypeInfo);
            if (!isBatched || buffer.WrittenCount >= MaxBatchBytes || !link.TryDequeueOutbound(out frame)) return true;
            buffer.Write("\n"u8);
            json.Reset();
        }
    }

    private AssignFrame ShrinkAssignment(AssignFrame frame)
    {
        if (isBatched) frame = OmitKnownPlan(frame);
        return _canCompressPlans && SessionPlan.IsLarge(frame.RunbookSteps)
            ? frame with { RunbookSteps = [], CompressedSteps = Convert.ToBase64String(PlanJson.CompressSteps(frame.RunbookSteps)) }
            : frame;
    }

    private AssignFrame OmitKnownPlan(AssignFrame frame)
    {
        if (_isPlanUnknown) _plans.Clear();
        _isPlanUnknown = false;
        return _plans.OmitCachedSteps(frame);
    }
}
