using System.Runtime.CompilerServices;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Comments;
using Cavra.Actors.Credentials;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Evidence.Bundles;

/// <summary>Loads the evidence of one run of any size. The plan, events, output and leases are read while the bundle is written.</summary>
public sealed class StreamingEvidenceLoader(
    IEvidenceReader evidence,
    ISessionReader sessions,
    IApprovalReader approvals,
    ICredentialLedger ledger,
    ISessionCommentStore comments,
    IBreakGlassReader breakGlassReader)
{
    private const int EventPageSize = 1000;
    private const int LeasePageSize = 200;

    /// <summary>Loads a run's evidence up to the given chain head.</summary>
    public async Task<RunEvidence> LoadEvidenceAsync(EvidenceHead head, CancellationToken cancellationToken)
    {
        var (tenant, session, lastEventId) = (head.Session.TenantId, head.Session.SessionId, head.Session.LastEventSeq);
        var view = await sessions.GetViewAtEventAsync(tenant, session, lastEventId, cancellationToken)
            ?? throw new InvalidOperationException($"run {session} has no event {lastEventId}");
        return new()
        {
            Head = head,
            View = await sessions.AttachOutputTailsAsync(view, cancellationToken),
            Approvals = await approvals.ListBySessionAsync(tenant, session, cancellationToken),
            Comments = (await comments.ListCommentsAsync(tenant, session, RunComment.MaxPerSession, null, cancellationToken)).Items,
            // Load the break-glass review separately: it happens after the session ends, when no more events can be recorded.
            BreakGlass = view.BreakGlass is { } id ? await breakGlassReader.FindByIdAsync(tenant, id, cancellationToken) : null,
            PlanChunks = evidence.StreamPlanAsync(tenant, head.PlanDigest, cancellationToken),
            EventPages = ReadEventPagesAsync(head.Session, cancellationToken),
            Leases = ReadLeasesAsync(head.Session, cancellationToken),
            ReadOutput = (step, stream) => evidence.StreamStepOutputAsync(tenant, session, step, stream, lastEventId, cancellationToken),
        };
    }

    private async IAsyncEnumerable<ImmutableArray<StoredEvent>> ReadEventPagesAsync(
        SessionHead head, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var after = 0L; after < head.LastEventSeq;)
        {
            var page = await sessions.ReadEventsAsync(
                head.TenantId, head.SessionId, after, (int)Math.Min(EventPageSize, head.LastEventSeq - after), cancellationToken);
            if (page.IsEmpty) yield break;
            yield return page;
            after = page[^1].EventId;
        }
    }

    private async IAsyncEnumerable<CredentialLease> ReadLeasesAsync(SessionHead head, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? cursor = null;
        do
        {
            var page = await ledger.ListLeasesAsync(
                head.TenantId, new LeaseFilter(head.SessionId, GapsOnly: false), LeasePageSize, cursor, cancellationToken);
            foreach (var lease in page.Items) yield return lease;
            cursor = page.NextCursor;
        }
        while (cursor is not null);
    }
}
