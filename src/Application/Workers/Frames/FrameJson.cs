using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Application.Workers.Frames;

/// <summary>The generated JSON serializer for frames.</summary>
internal static class FrameJson
{
    public static readonly JsonTypeInfo<AgentFrame> TypeInfo = (JsonTypeInfo<AgentFrame>)WireJson.Options.GetTypeInfo(typeof(AgentFrame));
}
