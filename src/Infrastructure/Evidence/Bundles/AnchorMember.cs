using System.Text.Json.Serialization;
using Cavra.Actors.Evidence.Anchors;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// The <c>anchor.json</c> file in an evidence bundle. It contains the checkpoint of the bundle's chain head, copied verbatim from the
/// anchor file.
/// </summary>
public sealed record AnchorMember(string File, string Line)
{
    /// <summary>Serializes this member to UTF-8 JSON.</summary>
    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, AnchorMemberJson.Default.AnchorMember);

    /// <summary>Returns the checkpoint in an <c>anchor.json</c> file, or null if the file has no valid checkpoint.</summary>
    public static AnchorLine? ParseCheckpoint(ReadOnlySpan<byte> json)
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
