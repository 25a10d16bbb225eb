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
    private const int LongestNumber = 20;

    // Reuse the hash instance: OpenSSL takes longer to initialize one than to hash an event.
    [ThreadStatic]
    private static IncrementalHash? t_hash;

    /// <summary>Returns the hash that precedes a session's first event. It binds the chain to the tenant and the session.</summary>
    public static ImmutableArray<byte> Genesis(TenantId tenant, SessionId session) => ImmutableCollectionsMarshal.AsImmutableArray(
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"cavra.chain.v1|{session.Value}|{tenant.Value}"))));

    /// <summary>Returns a copy of the event with its chain hash set. Any existing hash is ignored.</summary>
    public static StoredEvent Seal(ImmutableArray<byte> previous, StoredEvent stored) => stored with { Hash = Next(previous, stored) };

    /// <summary>Computes the SHA-256 hash of the previous hash followed by the event's canonical bytes.</summary>
    public static ImmutableArray<byte> Next(ImmutableArray<byte> previous, StoredEvent stored)
    {
        var bound = HashBytes + (FieldCount * sizeof(uint)) + (4 * LongestNumber)
            + Encoding.UTF8.GetMaxByteCount(
                stored.Payload.Length + stored.EventType.Length + stored.Actor.Length + (stored.WorkerId?.Length ?? 0) + (stored.TraceId?.Length ?? 0)
            );
        var buffer = ArrayPool<byte>.Shared.Rent(bound);
        try
        {
            previous.AsSpan().CopyTo(buffer);
            var length = previous.Length;
            Number(stored.SessionId.Value);
            Number(stored.EventId);
            Text(stored.EventType);
            Number(stored.StepNumber);
            Text(stored.Payload);
            Text(stored.Actor);
            Text(stored.WorkerId);
            Text(stored.TraceId);
            Number(stored.CreatedAt.ToUnixTimeMilliseconds());
            var hash = t_hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            hash.AppendData(buffer, 0, length);
            return ImmutableCollectionsMarshal.AsImmutableArray(hash.GetHashAndReset());

            void Number(long? value)
            {
                if (value is not { } number)
                {
                    Text(null);
                    return;
                }
                number.TryFormat(buffer.AsSpan(length + sizeof(uint)), out var written, provider: CultureInfo.InvariantCulture);
                AdvanceBy(written);
            }

            void Text(string? value)
            {
                if (value is null) Advance(uint.MaxValue, 0);
                else AdvanceBy(Encoding.UTF8.GetBytes(value, buffer.AsSpan(length + sizeof(uint))));
            }

            void AdvanceBy(int written) => Advance((uint)written, written);

            void Advance(uint prefix, int written)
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

    /// <summary>
    /// Verifies a session's events in the given order, starting from the first event. Returns the first break, or null if the chain is
    /// intact. To detect truncation, pass the separately stored chain head as <paramref name="head"/>.
    /// </summary>
    public static ChainBreak? Check(
        TenantId tenant, SessionId session, IEnumerable<StoredEvent> events, ImmutableArray<byte>? head = null, bool isArchived = false)
    {
        var walk = new ChainWalk(tenant, session, isArchived);
        foreach (var stored in events)
        {
            if (walk.Take(stored) is { } found) return found;
        }
        return head is { } known ? walk.End(known) : null;
    }
}

/// <summary>The first event at which a hash chain fails verification.</summary>
public sealed record ChainBreak(long EventId, string Reason);
