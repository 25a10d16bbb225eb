using System.IO.Compression;
using System.Text.Json.Serialization;
using Cavra.Actors.Comments;
using Cavra.Actors.Investigations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>What is signed of an archive: which runs belong to its time, and every member by its hash.</summary>
public sealed record ArchiveManifest
{
    /// <summary>The format that this version writes and reads.</summary>
    public const string CurrentFormat = "cavra.evidence-archive.v1";

    /// <summary><see cref="CurrentFormat"/>.</summary>
    public required string Format { get; init; }

    /// <summary>Whose runs they are.</summary>
    public required string TenantId { get; init; }

    /// <summary>When the archive was made.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>Who asked for it.</summary>
    public required string CreatedBy { get; init; }

    /// <summary>The signing key's id (<c>GET /api/v1/keys</c>).</summary>
    public required string Kid { get; init; }

    /// <summary>It has the runs requested not earlier than this, ...</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>... earlier than this, ...</summary>
    public required DateTimeOffset Until { get; init; }

    /// <summary>... in this environment; null for all.</summary>
    public string? Environment { get; init; }

    /// <summary>The investigation to which all of them belong; null for an archive of a time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public Investigation? Investigation { get; init; }

    /// <summary>What people wrote in it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public IReadOnlyList<RunComment>? Comments { get; init; }

    /// <summary>All runs that belong, newest first.</summary>
    public required ImmutableArray<ArchivedRun> Runs { get; init; }

    /// <summary>All members but the manifest and its signature.</summary>
    public required ImmutableArray<ManifestMember> Members { get; init; }

    /// <summary>The manifest's bytes: what is signed.</summary>
    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, ArchiveManifestJson.Default.ArchiveManifest);

    /// <summary>What an archive says of itself, whoever signed it; null when the file has no manifest of this format.</summary>
    public static ArchiveManifest? Of(string path)
    {
        using var zip = ZipFile.OpenRead(path);
        if (zip.GetEntry(MemberNames.Manifest) is not { } entry) return null;
        using var content = entry.Open();
        using var bytes = new MemoryStream();
        content.CopyTo(bytes);
        return Read(bytes.ToArray());
    }

    /// <summary>Reads one; null when it is none of this format.</summary>
    public static ArchiveManifest? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            var manifest = JsonSerializer.Deserialize(json, ArchiveManifestJson.Default.ArchiveManifest);
            return manifest is { Format: CurrentFormat, Members.IsDefault: false, Runs.IsDefault: false } ? manifest : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>A run; <paramref name="File"/> is its bundle's member, or the place where an archived bundle lies that could not be added.</summary>
public sealed record ArchivedRun(long SessionId, string File);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    WriteIndented = true,
    Converters = [typeof(InstantJsonConverter)],
    AllowDuplicateProperties = false,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(ArchiveManifest))]
internal sealed partial class ArchiveManifestJson : JsonSerializerContext;
