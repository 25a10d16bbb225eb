using System.Buffers.Binary;

namespace Cavra.Actors.Storage.LocalServer.Triage;

/// <summary>The startup message of PostgreSQL protocol version 3, which names the user and database.</summary>
/// <param name="Bytes">The raw message, which is forwarded unchanged.</param>
internal sealed record PostgresStartupPacket(ReadOnlyMemory<byte> Bytes, IReadOnlyDictionary<string, string> Parameters)
{
    private const int MaxBytes = 10_000; // PostgreSQL's own limit (MAX_STARTUP_PACKET_LENGTH).
    private const int SslRequest = 80877103;
    private const int GssEncryptionRequest = 80877104;

    /// <summary>
    /// Reads the startup message. Returns null if the client disconnects, or sends another request type or an invalid message.
    /// </summary>
    internal static async Task<PostgresStartupPacket?> ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        // A client may first request SSL and GSS encryption, once each. Decline both.
        for (var requests = 0; requests <= 2; requests++)
        {
            var header = new byte[8];
            if (await stream.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, cancellationToken) < header.Length) return null;
            var length = BinaryPrimitives.ReadInt32BigEndian(header);
            var code = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(4));
            if (length == 8 && code is SslRequest or GssEncryptionRequest)
            {
                await stream.WriteAsync("N"u8.ToArray(), cancellationToken);
                continue;
            }
            if (length is <= 8 or > MaxBytes || code >> 16 != 3) return null;
            var bytes = new byte[length];
            header.CopyTo(bytes, 0);
            await stream.ReadExactlyAsync(bytes.AsMemory(8), cancellationToken);
            return Parse(bytes);
        }
        return null;
    }

    private static PostgresStartupPacket? Parse(byte[] bytes)
    {
        var fields = Encoding.UTF8.GetString(bytes, 8, bytes.Length - 8).Split('\0');
        var parameters = new Dictionary<string, string>(StringComparer.Ordinal);
        // The fields are name and value pairs, followed by an empty name that ends the list and an empty string after the last NUL.
        for (var i = 0; i + 1 < fields.Length && fields[i].Length > 0; i += 2)
        {
            // Reject duplicate names. The server would use the last value, and no legitimate client sends two.
            if (!parameters.TryAdd(fields[i], fields[i + 1])) return null;
        }
        return new PostgresStartupPacket(bytes, parameters);
    }
}
