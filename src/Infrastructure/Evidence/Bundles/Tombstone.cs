using System.Buffers;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>
/// What is left of removed events: the head of the session's chain and where its evidence lies, in one line that the installation has signed.
/// </summary>
public static class Tombstone
{
    private const string Format = "cavra.tombstone.v1";
    private const string SignatureMark = ",\"sig\":\"";

    /// <summary>The signed line.</summary>
    public static async Task<string> SignAsync(SessionArchive archive, ISigningKey key, CancellationToken cancellationToken)
    {
        var body = Body(archive, key.PublicKey.KeyId);
        return Encoding.UTF8.GetString(body) + SignatureMark + Convert.ToBase64String(await key.SignAsync(body, cancellationToken)) + "\"}";
    }

    /// <summary>Whether the line says the same as the archive's row, and this installation signed it.</summary>
    public static bool IsGood(SessionArchive archive, EvidenceKeys keys) => keys.PublicKeys.Any(key => IsGood(archive, key));

    private static bool IsGood(SessionArchive archive, EvidencePublicKey key)
    {
        var body = Body(archive, key.KeyId);
        var expected = Encoding.UTF8.GetString(body) + SignatureMark;
        var line = archive.Tombstone;
        if (!line.StartsWith(expected, StringComparison.Ordinal) || !line.EndsWith("\"}", StringComparison.Ordinal)) return false;
        var signature = new byte[line.Length];
        return Convert.TryFromBase64String(line[expected.Length..^2], signature, out var length)
            && key.Verify(body, signature.AsSpan(0, length));
    }

    private static byte[] Body(SessionArchive archive, string keyId)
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
            json.WriteString("at", WireTime.Text(archive.ArchivedAt));
            json.WriteString("kid", keyId);
            json.WriteEndObject();
        }

        return buffer.WrittenSpan[..^1].ToArray();
    }
}
