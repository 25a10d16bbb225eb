using System.IO.Compression;
using System.Text.Json.Serialization;
using Cavra.Actors.Comments;
using Cavra.Actors.Investigations;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// The signed manifest of an evidence archive. It lists the runs in the archive's time range and the hash of every member file.
/// </summary>
public sealed record ArchiveManifest
{
    /// <summary>The format identifier that this version reads and writes.</summary>
    public const string CurrentFormat = "cavra.evidence-archive.v1";

    /// <summary>The format identifier, which must equal <see cref="CurrentFormat"/>.</summary>
    public required string Format { get; init; }

    /// <summary>The tenant that owns the runs.</summary>
    public required string TenantId { get; init; }

    /// <summary>When the archive was created.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The user who requested the archive.</summary>
    public required string CreatedBy { get; init; }

    /// <summary>The ID of the signing key (see <c>GET /api/v1/keys</c>).</summary>
    public required string Kid { get; init; }

    /// <summary>The inclusive start of the time range in which the runs were requested.</summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>The exclusive end of the time range in which the runs were requested.</summary>
    public required DateTimeOffset Until { get; init; }

    /// <summary>The environment of the runs, or null for all environments.</summary>
    public string? Environment { get; init; }

    /// <summary>Whether read-only runs are omitted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool OnlyChanges { get; init; }

    /// <summary>
    /// The number of the ticket's runs that are left out because the requester may not see them. It is null for a time range, and in
    /// archives of earlier releases, which have only an investigation's own commands.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? HiddenRuns { get; init; }

    /// <summary>The ticket that all the runs belong to, if the archive covers a ticket and not an investigation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? TicketId { get; init; }

    /// <summary>The investigation that all the runs belong to, or null if the archive covers a ticket or a time range.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public Investigation? Investigation { get; init; }

    /// <summary>The comments posted in the investigation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public IReadOnlyList<RunComment>? Comments { get; init; }

    /// <summary>All runs that the archive covers, newest first.</summary>
    public required ImmutableArray<ArchivedRun> Runs { get; init; }

    /// <summary>All member files except the manifest and its signature.</summary>
    public required ImmutableArray<ManifestMember> Members { get; init; }

    /// <summary>Serializes the manifest to the UTF-8 JSON bytes that are signed.</summary>
    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, ArchiveManifestJson.Default.ArchiveManifest);

    /// <summary>Reads an archive's manifest without verifying its signature. Returns null if the file has no manifest in this format.</summary>
    public static ArchiveManifest? ReadFromArchive(string path)
    {
        using var zip = ZipFile.OpenRead(path);
        var entry = zip.GetEntry(EvidenceMemberNames.Manifest);
        if (entry is null) return null;
        using var content = entry.Open();
        using var bytes = new MemoryStream();
        content.CopyTo(bytes);
        return Parse(bytes.ToArray());
    }

    /// <summary>Parses a manifest. Returns null if the JSON is not a manifest in this format.</summary>
    public static ArchiveManifest? Parse(ReadOnlySpan<byte> json)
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

/// <summary>
/// A run in an evidence archive. <paramref name="File"/> is the member name of the run's bundle, or the storage location of an archived
/// bundle that could not be included.
/// </summary>
public sealed record ArchivedRun(long SessionId, string File)
{
    /// <summary>Whether the run is a read that a client made for its own use.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsProbe { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    WriteIndented = true,
    Converters = [typeof(InstantJsonConverter)],
    AllowDuplicateProperties = false,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(ArchiveManifest))]
internal sealed partial class ArchiveManifestJson : JsonSerializerContext;
