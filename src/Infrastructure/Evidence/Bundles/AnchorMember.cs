using System.Text.Json.Serialization;
using Cavra.Actors.Evidence.Anchors;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>The member <c>anchor.json</c>: the checkpoint of the bundle's head, word for word as it stands in the anchor file.</summary>
public sealed record AnchorMember(string File, string Line)
{
    /// <summary>The member's bytes.</summary>
    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, AnchorMemberJson.Default.AnchorMember);

    /// <summary>The checkpoint in a member's text; null when there is none.</summary>
    public static AnchorLine? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, AnchorMemberJson.Default.AnchorMember) is { Line: { } line } ? AnchorLine.Parse(line) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(AnchorMember))]
internal sealed partial class AnchorMemberJson : JsonSerializerContext;
