using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Evidence;

/// <summary>Consecutive runs of an archive.</summary>
/// <param name="FitsInMemory">Whether the runs' evidence may be loaded together. If false, the batch is one large run.</param>
public sealed record EvidenceBatch(IReadOnlyList<SessionView> Sessions, bool FitsInMemory);

/// <summary>Divides the runs of an archive into batches that limit the memory that an export uses.</summary>
public static class EvidenceBatchPlanner
{
    /// <summary>The size above which a run is streamed from the database instead of being loaded at once.</summary>
    public const long MaxRunBytes = 1 << 20;

    /// <summary>The maximum total size of the runs in a batch.</summary>
    public const long MaxBatchBytes = 4 << 20;

    /// <summary>Returns the batches, keeping the order of the runs.</summary>
    public static IEnumerable<EvidenceBatch> CreateBatches(IEnumerable<SizedSession> runs)
    {
        var (pending, pendingBytes) = (new List<SessionView>(), 0L);
        foreach (var (session, bytes) in runs)
        {
            var isSmall = bytes <= MaxRunBytes;
            if (pending.Count > 0 && (!isSmall || pendingBytes + bytes > MaxBatchBytes))
            {
                yield return new(pending, FitsInMemory: true);
                (pending, pendingBytes) = ([], 0);
            }

            if (!isSmall)
            {
                yield return new([session], FitsInMemory: false);
                continue;
            }

            pending.Add(session);
            pendingBytes += bytes.GetValueOrDefault();
        }

        if (pending.Count > 0) yield return new(pending, FitsInMemory: true);
    }
}
