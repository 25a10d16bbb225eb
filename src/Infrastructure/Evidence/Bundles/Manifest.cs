using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>The signed manifest of an evidence bundle. It lists the hash of every member file and the head of the event hash chain.</summary>
public sealed record Manifest
{
    /// <summary>The format identifier that this version reads and writes.</summary>
    public const string CurrentFormat = "cavra.evidence.v1";

    /// <summary>The format identifier, which must equal <see cref="CurrentFormat"/>.</summary>
    public required string Format { get; init; }

    public required long SessionId { get; init; }

    /// <summary>The session's tenant. The tenant ID is part of the hash chain's initial value.</summary>
    public required string TenantId { get; init; }

    /// <summary>When the bundle was created.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The user who requested the bundle.</summary>
    public required string CreatedBy { get; init; }

    /// <summary>The session's state at the chain head.</summary>
    public required string State { get; init; }

    /// <summary>Whether the session had ended, in which case no event can follow the chain head.</summary>
    public required bool Ended { get; init; }

    /// <summary>The ID of the signing key (see <c>GET /api/v1/keys</c>).</summary>
    public required string Kid { get; init; }

    /// <summary>The last event and its hash, which also covers all earlier events.</summary>
    public required ManifestHead Head { get; init; }

    /// <summary>The location of the checkpoint that anchors the chain head.</summary>
    public required ManifestAnchor Anchor { get; init; }

    /// <summary>All member files except the manifest and its signature.</summary>
    public required ImmutableArray<ManifestMember> Members { get; init; }

    /// <summary>Serializes the manifest to the UTF-8 JSON bytes that are signed.</summary>
    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, ManifestJson.Default.Manifest);

    /// <summary>Parses a manifest. Returns null if the JSON is not a manifest in this format.</summary>
    public static Manifest? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            var manifest = JsonSerializer.Deserialize(json, ManifestJson.Default.Manifest);
            return manifest is { Format: CurrentFormat, Members.IsDefault: false } ? manifest : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>The head of a session's hash chain. <paramref name="Hash"/> is hex-encoded.</summary>
public sealed record ManifestHead(long EventId, string Hash);

/// <summary>The anchor file and line number of the checkpoint that anchors the chain head.</summary>
public sealed record ManifestAnchor(string File, long N);

/// <summary>A file in an evidence bundle or archive. <paramref name="Sha256"/> is hex-encoded.</summary>
public sealed record ManifestMember(string Name, string Sha256, long Bytes);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    WriteIndented = true,
    Converters = [typeof(InstantJsonConverter)],
    AllowDuplicateProperties = false,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(Manifest))]
internal sealed partial class ManifestJson : JsonSerializerContext;
