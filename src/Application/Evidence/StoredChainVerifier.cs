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
public sealed class StoredChainVerifier(ISessionReader sessions, IRetentionStore retention, EvidenceKeyRing keys, IEvidenceSigner signer)
{
    private const int EventPageSize = 1000;

    /// <summary>Recomputes the hash of every event up to the given head.</summary>
    public async Task<ChainView> VerifyAsync(EvidenceHead head, CancellationToken cancellationToken)
    {
        var (tenant, session, lastSeq) = (head.Session.TenantId, head.Session.SessionId, head.Session.LastEventSeq);
        var archive = await retention.FindArchiveAsync(tenant, session, cancellationToken);
        if (archive is not null
            && !(await HasValidSignatureAsync(archive, cancellationToken) && archive.Head.AsSpan().SequenceEqual(head.Hash.AsSpan())))
            return CreateView(new(lastSeq, "the retention record has an invalid signature or does not match the run's last event"), 0);
        if (archive is { Stage: RetentionStage.RemovingEvents or RetentionStage.EventsRemoved }) return CreateView(null, lastSeq);
        var walk = new IncrementalChainVerifier(tenant, session, archive is not null);
        while (walk.LastEventId < lastSeq)
        {
            var page = await sessions.ReadEventsAsync(
                tenant, session, walk.LastEventId, (int)Math.Min(EventPageSize, lastSeq - walk.LastEventId), cancellationToken);
            if (page.IsEmpty) break;
            foreach (var stored in page)
            {
                var chainBreak = walk.VerifyNext(stored);
                if (chainBreak is not null) return CreateView(chainBreak, walk.LastEventId);
            }
        }

        return CreateView(walk.VerifyHead(head.Hash), walk.LastEventId);

        ChainView CreateView(ChainBreak? chainBreak, long events) =>
            new(chainBreak is null, events, Convert.ToHexStringLower(head.Hash.AsSpan()), chainBreak, archive?.Location);
    }

    private async Task<bool> HasValidSignatureAsync(SessionArchive archive, CancellationToken cancellationToken)
    {
        if (TombstoneSigner.HasValidTombstone(archive, keys)) return true;
        // Another server may have signed it with a key version that this server has not seen yet.
        await signer.ReloadPublicKeysAsync(cancellationToken);
        return TombstoneSigner.HasValidTombstone(archive, keys);
    }
}
