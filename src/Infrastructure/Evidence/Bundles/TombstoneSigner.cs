using System.Buffers;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// Signs and verifies the tombstone that replaces a session's deleted events. A tombstone is one signed line with the session's chain head
/// and the location of its evidence.
/// </summary>
public static class TombstoneSigner
{
    private const string Format = "cavra.tombstone.v1";
    private const string SignatureMarker = ",\"sig\":\"";

    /// <summary>Returns the signed tombstone line for an archived session.</summary>
    public static async Task<string> SignAsync(SessionArchive archive, ISigningKey key, CancellationToken cancellationToken)
    {
        var body = BuildSignedBody(archive, key.PublicKey.KeyId);
        return Encoding.UTF8.GetString(body) + SignatureMarker + Convert.ToBase64String(await key.SignAsync(body, cancellationToken)) + "\"}";
    }

    /// <summary>Returns whether the tombstone matches the archive record and was signed with one of this installation's keys.</summary>
    public static bool HasValidTombstone(SessionArchive archive, EvidenceKeyRing keys) => keys.PublicKeys.Any(key => HasValidTombstone(archive, key));

    private static bool HasValidTombstone(SessionArchive archive, EvidencePublicKey key)
    {
        var body = BuildSignedBody(archive, key.KeyId);
        var expected = Encoding.UTF8.GetString(body) + SignatureMarker;
        var line = archive.Tombstone;
        if (!line.StartsWith(expected, StringComparison.Ordinal) || !line.EndsWith("\"}", StringComparison.Ordinal)) return false;
        var signature = new byte[line.Length];
        return Convert.TryFromBase64String(line[expected.Length..^2], signature, out var length)
            && key.VerifySignature(body, signature.AsSpan(0, length));
    }

    private static byte[] BuildSignedBody(SessionArchive archive, string keyId)
    {
        var buffer = new ArrayBufferWriter<byte>(512);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("format", Format);
            json.WriteNumber("session_id", archive.SessionId.Value);
            json.WriteString("tenant_id", archive.TenantId.Value);
            json.WriteNumber("last_event_seq", archive.LastEventSeq);
            json.WriteString("head", Convert.ToHexStringLower(archive.Head.AsSpan()));
            json.WriteString("evidence", archive.Location);
            json.WriteString("sha256", archive.Sha256);
            json.WriteNumber("bytes", archive.Bytes);
            json.WriteString("at", WireTimeFormatter.FormatTimestamp(archive.ArchivedAt));
            json.WriteString("kid", keyId);
            json.WriteEndObject();
        }

        return buffer.WrittenSpan[..^1].ToArray();
    }
}
