using System.Runtime.CompilerServices;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Approvals;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Evidence;

/// <summary>A run's bundle in an archive.</summary>
/// <param name="Session">The run as it was listed, without steps.</param>
/// <param name="File">The member name, or the bundle's location if it is not available on this server.</param>
/// <param name="Break">Where the run's event chain is broken, if it is.</param>
/// <param name="Replayed">The run as replayed from its events, if they are available.</param>
internal sealed record ExportedBundle(
    SessionView Session, string File, ChainBreak? Break, IReadOnlyList<ApprovalItem> Approvals, SessionView? Replayed)
{
    /// <summary>The replayed run, unless its hash chain is broken.</summary>
    public SessionView? Trusted => Break is null ? Replayed : null;
}

/// <summary>Exports evidence bundles. The chain's head is anchored and the read is audited before the first byte is sent.</summary>
public sealed class EvidenceExporter(
    ICheckpointWriter checkpoints,
    IAuditLog audit,
    IEvidenceReader evidence,
    StreamingEvidenceLoader loader,
    EvidenceBundleWriter writer,
    IEvidenceSigner signer,
    ISessionReader sessions,
    IApprovalReader approvals,
    IRetentionStore retention,
    IEvidenceArchive archive,
    StoredChainVerifier chains,
    TimeProvider time)
{
    /// <summary>Records a signed checkpoint of the run's current head.</summary>
    /// <exception cref="IOException">The checkpoint cannot be written.</exception>
    public async Task<AnchorLine> AnchorChainHeadAsync(EvidenceHead head, CancellationToken cancellationToken) =>
        await checkpoints.WriteCheckpointAsync(new(head.Session.SessionId, head.Session.LastEventSeq, head.Hash), cancellationToken);

    /// <summary>Records in the audit log that the author reads a run's evidence.</summary>
    public Task AuditReadAsync(ChangeAuthor author, SessionId session, long lastEvent, CancellationToken cancellationToken) =>
        audit.WriteEntryAsync(CreateReadEntry(author, session, lastEvent), cancellationToken);

    /// <summary>Adds the bundles of a batch to an archive, in order, and returns each one after it is written.</summary>
    /// <exception cref="IOException">A head cannot be anchored, or an archived bundle cannot be read.</exception>
    internal async IAsyncEnumerable<ExportedBundle> AddBundlesAsync(
        ChangeAuthor author, SignedZipWriter target, EvidenceBatch batch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var loaded = batch.FitsInMemory ? await LoadAndAuditBatchAsync(author, batch.Sessions, cancellationToken) : [];
        foreach (var session in batch.Sessions)
        {
            if (loaded.TryGetValue(session.SessionId, out var run))
                yield return await AddNewBundleAsync(author, target, session, run, cancellationToken);
            else if (await evidence.GetEvidenceHeadAsync(author.Actor.Tenant, session.SessionId, cancellationToken) is { } head)
                yield return await AddSingleBundleAsync(author, target, session, head, cancellationToken);
        }
    }

    private async Task<Dictionary<SessionId, AnchoredRun>> LoadAndAuditBatchAsync(
        ChangeAuthor author, IReadOnlyList<SessionView> listed, CancellationToken cancellationToken)
    {
        var runs = await evidence.LoadEvidenceBatchAsync(author.Actor.Tenant, listed, cancellationToken);
        if (runs.Count == 0) return [];
        var key = await signer.GetCurrentKeyAsync(cancellationToken);
        // Each run gets its own checkpoint. Concurrent requests share a write to the anchor file.
        var anchors = await Task.WhenAll(runs.Select(r => AnchorChainHeadAsync(r.Head, cancellationToken)));
        await audit.WriteEntriesAsync(
            [.. runs.Select(r => CreateReadEntry(author, r.Head.Session.SessionId, r.Head.Session.LastEventSeq))], cancellationToken);
        return runs.Zip(anchors).ToDictionary(r => r.First.Head.Session.SessionId, r => new AnchoredRun(r.First, r.Second, key));
    }

    /// <summary>Adds a run that is not part of a loaded batch, because it is large, archived or has changed since it was listed.</summary>
    private async Task<ExportedBundle> AddSingleBundleAsync(
        ChangeAuthor author, SignedZipWriter target, SessionView session, EvidenceHead head, CancellationToken cancellationToken)
    {
        // Use the bundle that retention archived: a new one would lack the removed data.
        if (await retention.FindArchiveAsync(session.TenantId, session.SessionId, cancellationToken) is { } archived)
            return await AddArchivedBundleAsync(author, target, session, head, archived, cancellationToken);
        var anchor = await AnchorChainHeadAsync(head, cancellationToken);
        await AuditReadAsync(author, session.SessionId, head.Session.LastEventSeq, cancellationToken);
        var key = await signer.GetCurrentKeyAsync(cancellationToken);
        var run = new AnchoredRun(await loader.LoadEvidenceAsync(head, cancellationToken), anchor, key);
        return await AddNewBundleAsync(author, target, session, run, cancellationToken);
    }

    private async Task<ExportedBundle> AddNewBundleAsync(
        ChangeAuthor author, SignedZipWriter target, SessionView session, AnchoredRun run, CancellationToken cancellationToken)
    {
        var name = EvidenceMemberNames.GetBundleName(session.SessionId.Value);
        ChainBreak? chainBreak = null;
        await target.AddMemberAsync(
            name,
            async (stream, token) =>
                chainBreak = await writer.WriteBundleAsync(stream, run.Evidence, run.Anchor, run.Key, author.Actor.Subject, token),
            cancellationToken);
        return new(session, name, chainBreak, run.Evidence.Approvals, run.Evidence.View);
    }

    private async Task<ExportedBundle> AddArchivedBundleAsync(
        ChangeAuthor author, SignedZipWriter target, SessionView session, EvidenceHead head, SessionArchive archived,
        CancellationToken cancellationToken)
    {
        var (tenant, id, lastEvent) = (session.TenantId, session.SessionId, head.Session.LastEventSeq);
        var chain = await chains.VerifyAsync(head, cancellationToken);
        var bundle = new ExportedBundle(
            session, archived.Location, chain.Break, await approvals.ListBySessionAsync(tenant, id, cancellationToken),
            chain.Intact ? await sessions.GetViewAtEventAsync(tenant, id, lastEvent, cancellationToken) : null);
        await using var stored = await archive.OpenBundleAsync(archived.Location, cancellationToken);
        if (stored is null) return bundle;
        await AuditReadAsync(author, id, lastEvent, cancellationToken);
        var name = EvidenceMemberNames.GetBundleName(id.Value);
        await target.AddMemberAsync(name, (stream, token) => stored.CopyToAsync(stream, token), cancellationToken);
        return bundle with { File = name };
    }

    private AuditEntry CreateReadEntry(ChangeAuthor author, SessionId session, long lastEvent) =>
        author.CreateAuditEntry(time.GetUtcNow(), "evidence.read", $"session:{session}", $"events 1 to {lastEvent}");

    private sealed record AnchoredRun(RunEvidence Evidence, AnchorLine Anchor, ISigningKey Key);
}
