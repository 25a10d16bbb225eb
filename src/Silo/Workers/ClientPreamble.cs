using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Orleans.Serialization;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// Reads the client ID from the internal Orleans connection preamble. This ID links a connection to the sender ID in its calls.
/// </summary>
[GenerateSerializer, Alias("cavra.client-preamble")]
internal sealed class ClientPreamble
{
    private const int MaxBytes = 1024;

    [Id(1)]
    public GrainId Client { get; set; }

    /// <summary>Reads the client id and leaves the preamble in the pipe for Orleans. Returns null if the id is missing or not allowed.</summary>
    public static async Task<GrainId?> PeekClientIdAsync(PipeReader input, Serializer<ClientPreamble> serializer, CancellationToken cancellationToken)
    {
        var prefix = await PeekBytesAsync(input, sizeof(int), cancellationToken);
        if (prefix is null) return null;
        var length = BinaryPrimitives.ReadInt32LittleEndian(prefix);
        if (length is < 1 or > MaxBytes || await PeekBytesAsync(input, sizeof(int) + length, cancellationToken) is not { } bytes)
            return null;
        var client = serializer.Deserialize(bytes[sizeof(int)..])?.Client;
        // Each silo has a built-in client with a predictable id. External clients have random GUIDs.
        return client is { } id && id.IsClient() && Guid.TryParseExact(id.Key.ToString(), "N", out _) ? id : null;
    }

    private static async Task<byte[]?> PeekBytesAsync(PipeReader input, int count, CancellationToken cancellationToken)
    {
        var buffer = (await input.ReadAtLeastAsync(count, cancellationToken)).Buffer;
        var bytes = buffer.Length >= count ? buffer.Slice(0, count).ToArray() : null;
        input.AdvanceTo(buffer.Start);
        return bytes;
    }
}
