using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>A bundle's chain of events with the checkpoint that the bundle names, to be compared with anchor files.</summary>
/// <param name="session">The run.</param>
/// <param name="hashes">Has the hash of each event, in order, ...</param>
/// <param name="start">... from here on.</param>
/// <param name="count">How many events there are.</param>
/// <param name="own">The bundle's checkpoint.</param>
/// <param name="file">The anchor file that the checkpoint was written to.</param>
internal sealed class AnchoredChain(SessionId session, ChainHashes hashes, long start, int count, AnchorLine own, string file)
{
    public SessionId Session { get; } = session;

    public AnchorLine Own { get; } = own;

    public string File { get; } = file;

    /// <summary>Whether the file that is read now has had the bundle's checkpoint.</summary>
    public bool HasSeenOwn { get; set; }

    /// <summary>Heads of the run that were compared.</summary>
    public int Compared { get; private set; }

    /// <summary>Compares an anchored head; answers what is wrong, or null.</summary>
    public string? Compare(AnchoredHead head, AnchorLine anchor)
    {
        if (head.EventId > count)
        {
            // Anchored after the bundle was made: the session went on.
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
