using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>A bundle's event hash chain and its checkpoint, for comparison with anchor files.</summary>
/// <param name="hashes">The store that contains each event's hash, in order.</param>
/// <param name="start">The offset of this chain's first hash in the store.</param>
/// <param name="count">The number of events in the chain.</param>
/// <param name="own">The bundle's checkpoint.</param>
/// <param name="file">The name of the anchor file that the checkpoint was written to.</param>
internal sealed class AnchoredChain(SessionId session, ChainHashes hashes, long start, int count, AnchorLine own, string file)
{
    public SessionId Session { get; } = session;

    public AnchorLine Own { get; } = own;

    public string File { get; } = file;

    /// <summary>Whether the bundle's checkpoint has been found in the anchor file that is being read.</summary>
    public bool HasSeenOwn { get; set; }

    /// <summary>The number of anchored heads that were compared with this chain.</summary>
    public int Compared { get; private set; }

    /// <summary>Compares an anchored head with the chain. Returns a description of the mismatch, or null if they agree.</summary>
    public string? Compare(AnchoredHead head, AnchorLine anchor)
    {
        if (head.EventId > count)
        {
            // A head anchored after the bundle was created is not an error, because the session may have continued.
            return HasSeenOwn || anchor.At > Own.At
                ? null
                : $"truncated: event {head.EventId} was anchored at {anchor.At:yyyy-MM-dd HH:mm:ss} UTC, but the bundle from "
                    + $"{Own.At:yyyy-MM-dd HH:mm:ss} UTC ends with event {count}";
        }

        Compared++;
        return head.EventId >= 1 && hashes.Has(start, head.EventId, head.Hash.AsSpan())
            ? null
            : $"history was rewritten: event {head.EventId} or an earlier event differs from what was anchored at {anchor.At:yyyy-MM-dd HH:mm:ss} "
                + "UTC";
    }
}
