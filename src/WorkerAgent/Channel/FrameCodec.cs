using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// Encodes and decodes frames as WebSocket text messages. A message holds one JSON object or, in batch mode, several separated by line
/// feeds.
/// </summary>
internal static class FrameCodec
{
    /// <summary>The WebSocket subprotocol that allows several frames per message. Both sides must negotiate it.</summary>
    internal const string BatchProtocol = "cavra.agent.batch.v1";

    private static readonly JsonTypeInfo<AgentFrame> FrameTypeInfo = (JsonTypeInfo<AgentFrame>)WireJson.Options.GetTypeInfo(typeof(AgentFrame));

    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    internal static void WriteFrame(IBufferWriter<byte> target, AgentFrame frame)
    {
        using var writer = new Utf8JsonWriter(target, WriterOptions);
        JsonSerializer.Serialize(writer, frame, FrameTypeInfo);
    }

    /// <summary>
    /// Parses the frames in a message. This codec never writes a raw line feed inside JSON, so each line of a batch is one frame.
    /// </summary>
    /// <param name="onInvalidFrame">Called with the error for each line that is not a valid frame. The other lines are still returned.</param>
    internal static ImmutableArray<AgentFrame> ReadFrames(ReadOnlySpan<byte> message, bool isBatch, Action<string> onInvalidFrame)
    {
        var frames = ImmutableArray.CreateBuilder<AgentFrame>();
        while (message.Length > 0)
        {
            var end = isBatch ? message.IndexOf((byte)'\n') : -1;
            var line = end < 0 ? message : message[..end];
            message = end < 0 ? [] : message[(end + 1)..];
            if (line.Length == 0)
                continue;
            try
            {
                if (JsonSerializer.Deserialize(line, FrameTypeInfo) is { } frame)
                    frames.Add(DecompressSteps(frame));
            }
            catch (Exception error) when (error is JsonException or NotSupportedException or FormatException)
            {
                onInvalidFrame(error.Message);
            }
        }

        return frames.DrainToImmutable();
    }

    private static AgentFrame DecompressSteps(AgentFrame frame) => frame is AssignFrame { CompressedSteps: { } steps } assign
        ? assign with { RunbookSteps = PlanJson.DecompressSteps(Convert.FromBase64String(steps)), CompressedSteps = null }
        : frame;
}
