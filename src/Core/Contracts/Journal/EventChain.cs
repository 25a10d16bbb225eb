using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Journal;

/// <summary>
/// Computes the hash chain of a session's events. Each hash covers the previous hash and the event's canonical bytes, so any edit,
/// deletion, insertion or reordering is detectable.
/// </summary>
/// <remarks>
/// The canonical bytes encode <c>session_id</c>, <c>event_id</c>, <c>event_type</c>, <c>step_number</c>, <c>payload</c>, <c>actor</c>,
/// <c>worker_id</c>, <c>trace_id</c> and <c>created_at</c> (Unix milliseconds), in that order. Each field is a big-endian 32-bit length
/// followed by UTF-8 text. A null field is the length 2^32 - 1 with no text.
/// </remarks>
public static class EventChain
{
    /// <summary>The length of a SHA-256 hash in bytes.</summary>
    public const int HashBytes = 32;

    private const int FieldCount = 9;
    private const int MaxNumberLength = 20;

    // Reuse the hash instance: OpenSSL takes longer to initialize one than to hash an event.
    [ThreadStatic]
    private static IncrementalHash? t_hash;

    /// <summary>Returns the hash that precedes a session's first event. It binds the chain to the tenant and the session.</summary>
    public static ImmutableArray<byte> ComputeGenesisHash(TenantId tenant, SessionId session) => ImmutableCollectionsMarshal.AsImmutableArray(
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"cavra.chain.v1|{session.Value}|{tenant.Value}"))));

    /// <summary>Returns a copy of the event with its chain hash set. Any existing hash is ignored.</summary>
    public static StoredEvent WithChainHash(ImmutableArray<byte> previousHash, StoredEvent stored) =>
        stored with { Hash = ComputeNextHash(previousHash, stored) };

    /// <summary>Computes the SHA-256 hash of the previous hash followed by the event's canonical bytes.</summary>
    public static ImmutableArray<byte> ComputeNextHash(ImmutableArray<byte> previousHash, StoredEvent stored)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(GetMaxHashInputLength(stored));
        try
        {
            previousHash.AsSpan().CopyTo(buffer);
            var length = previousHash.Length;
            WriteNumber(stored.SessionId.Value);
            WriteNumber(stored.EventId);
            WriteText(stored.EventType);
            WriteNumber(stored.StepNumber);
            WriteText(stored.Payload);
            WriteText(stored.Actor);
            WriteText(stored.WorkerId);
            WriteText(stored.TraceId);
            WriteNumber(stored.CreatedAt.ToUnixTimeMilliseconds());
            var hash = t_hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            hash.AppendData(buffer, 0, length);
            return ImmutableCollectionsMarshal.AsImmutableArray(hash.GetHashAndReset());

            void WriteNumber(long? value)
            {
                if (value is not { } number)
                {
                    WriteText(null);
                    return;
                }
                number.TryFormat(buffer.AsSpan(length + sizeof(uint)), out var written, provider: CultureInfo.InvariantCulture);
                CompleteField(written);
            }

            void WriteText(string? value)
            {
                if (value is null) WritePrefixAndAdvance(uint.MaxValue, 0);
                else CompleteField(Encoding.UTF8.GetBytes(value, buffer.AsSpan(length + sizeof(uint))));
            }

            void CompleteField(int written) => WritePrefixAndAdvance((uint)written, written);

            void WritePrefixAndAdvance(uint prefix, int written)
            {
                BinaryPrimitives.WriteUInt32BigEndian(buffer.AsSpan(length), prefix);
                length += sizeof(uint) + written;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static int GetMaxHashInputLength(StoredEvent stored) =>
        HashBytes + (FieldCount * sizeof(uint)) + (4 * MaxNumberLength)
        + Encoding.UTF8.GetMaxByteCount(
            stored.Payload.Length + stored.EventType.Length + stored.Actor.Length + (stored.WorkerId?.Length ?? 0) + (stored.TraceId?.Length ?? 0)
        );

    /// <summary>
    /// Verifies a session's events in the given order, starting from the first event. Returns the first break, or null if the chain is
    /// intact. To detect truncation, pass the separately stored chain head as <paramref name="head"/>.
    /// </summary>
    public static ChainBreak? FindFirstBreak(
        TenantId tenant, SessionId session, IEnumerable<StoredEvent> events, ImmutableArray<byte>? head = null, bool isArchived = false)
    {
        var verifier = new IncrementalChainVerifier(tenant, session, isArchived);
        foreach (var stored in events)
        {
            var chainBreak = verifier.VerifyNext(stored);
            if (chainBreak is not null) return chainBreak;
        }
        return head is { } expectedHead ? verifier.VerifyHead(expectedHead) : null;
    }
}

/// <summary>The first event at which a hash chain fails verification.</summary>
public sealed record ChainBreak(long EventId, string Reason);
