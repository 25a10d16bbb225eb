using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;

namespace Cavra.Actors.Application.Evidence;

/// <summary>
/// The result of verifying a run's event hash chain. <paramref name="Events"/> is the number of events verified against the head hash
/// <paramref name="Head"/>. <paramref name="Break"/> gives the position and reason if the chain is broken. <paramref name="Archive"/> is
/// the location of an archived run's evidence; a signed retention record attests to the data that retention removed.
/// </summary>
public sealed record ChainView(bool Intact, long Events, string Head, ChainBreak? Break, string? Archive = null);

/// <summary>Verifies the hash chain of a run's stored events.</summary>
public sealed class ChainVerifier(ISessionReader sessions, IRetentionStore retention, EvidenceKeys keys, IEvidenceSigner signer)
{
    private const int PageEvents = 1000;

    /// <summary>Recomputes the hash of every event up to the given head.</summary>
    public async Task<ChainView> VerifyAsync(EvidenceHead head, CancellationToken cancellationToken)
    {
        var (tenant, session, upTo) = (head.Session.TenantId, head.Session.SessionId, head.Session.LastEventSeq);
        var archive = await retention.Find(tenant, session, cancellationToken);
        if (archive is not null && !(await IsSignedAsync(archive, cancellationToken) && archive.Head.AsSpan().SequenceEqual(head.Hash.AsSpan())))
            return View(new(upTo, "the retention record has an invalid signature or does not match the run's last event"), 0);
        if (archive is { Stage: RetentionStage.RemovingEvents or RetentionStage.EventsRemoved }) return View(null, upTo);
        var walk = new ChainWalk(tenant, session, archive is not null);
        while (walk.Last < upTo)
        {
            var page = await sessions.Events(tenant, session, walk.Last, (int)Math.Min(PageEvents, upTo - walk.Last), cancellationToken);
            if (page.IsEmpty) break;
            foreach (var stored in page)
            {
                if (walk.Take(stored) is { } found) return View(found, walk.Last);
            }
        }

        return View(walk.End(head.Hash), walk.Last);

        ChainView View(ChainBreak? found, long events) =>
            new(found is null, events, Convert.ToHexStringLower(head.Hash.AsSpan()), found, archive?.Location);
    }

    private async Task<bool> IsSignedAsync(SessionArchive archive, CancellationToken cancellationToken)
    {
        if (Tombstone.IsGood(archive, keys)) return true;
        // Another server may have signed it with a key version that this server has not seen yet.
        await signer.ReloadPublicKeysAsync(cancellationToken);
        return Tombstone.IsGood(archive, keys);
    }
}
