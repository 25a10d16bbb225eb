using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>What is signed: every member by its hash, and the head of the chain.</summary>
public sealed record Manifest
{
    /// <summary>The format that this version writes and reads.</summary>
    public const string CurrentFormat = "cavra.evidence.v1";

    /// <summary><see cref="CurrentFormat"/>.</summary>
    public required string Format { get; init; }

    /// <summary>The session.</summary>
    public required long SessionId { get; init; }

    /// <summary>Its tenant; stands at the chain's begin.</summary>
    public required string TenantId { get; init; }

    /// <summary>When the bundle was made.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>Who asked for it.</summary>
    public required string CreatedBy { get; init; }

    /// <summary>The session's state at the head.</summary>
    public required string State { get; init; }

    /// <summary>Whether the session had ended: no event can follow the head.</summary>
    public required bool Ended { get; init; }

    /// <summary>The signing key's id (<c>GET /api/v1/keys</c>).</summary>
    public required string Kid { get; init; }

    /// <summary>The last event and its hash, which covers all before it.</summary>
    public required ManifestHead Head { get; init; }

    /// <summary>Where the head is anchored.</summary>
    public required ManifestAnchor Anchor { get; init; }

    /// <summary>All members but the manifest and its signature.</summary>
    public required ImmutableArray<ManifestMember> Members { get; init; }

    /// <summary>The manifest's bytes: what is signed.</summary>
    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, ManifestJson.Default.Manifest);

    /// <summary>Reads one; null when it is none of this format.</summary>
    public static Manifest? Read(ReadOnlySpan<byte> json)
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

/// <summary>The chain's head; <paramref name="Hash"/> in hex.</summary>
public sealed record ManifestHead(long EventId, string Hash);

/// <summary>File and line of the checkpoint that anchors the head.</summary>
public sealed record ManifestAnchor(string File, long N);

/// <summary>A member; <paramref name="Sha256"/> in hex.</summary>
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
