using Cavra.Actors.Application.Registries;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;

namespace Cavra.Actors.Application.Evidence;

/// <summary>A run's bundle in an archive.</summary>
/// <param name="File">The member name, or the bundle's location if it is not available on this server.</param>
/// <param name="Break">Where the run's event chain is broken, if it is.</param>
internal readonly record struct ExportedBundle(string File, ChainBreak? Break);

/// <summary>Exports evidence bundles. The chain's head is anchored and the read is audited before the first byte is sent.</summary>
public sealed class EvidenceExporter(
    ICheckpointWriter checkpoints,
    IAuditLog audit,
    EvidenceBundleWriter bundle,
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
        audit.WriteEntryAsync(
            author.CreateAuditEntry(time.GetUtcNow(), "evidence.read", $"session:{session}", $"events 1 to {lastEvent}"), cancellationToken);

    /// <summary>Adds a run's bundle to an archive.</summary>
    /// <exception cref="IOException">The head cannot be anchored, or the archived bundle cannot be read.</exception>
    internal async Task<ExportedBundle> AddBundleAsync(
        ChangeAuthor author, SignedZipWriter target, EvidenceHead head, CancellationToken cancellationToken)
    {
        var session = head.Session;
        var name = EvidenceMemberNames.GetBundleName(session.SessionId.Value);
        // Use the bundle that retention archived: a new one would lack the removed data.
        if (await retention.FindArchiveAsync(session.TenantId, session.SessionId, cancellationToken) is { } archived)
        {
            var chain = await chains.VerifyAsync(head, cancellationToken);
            await using var stored = await archive.OpenBundleAsync(archived.Location, cancellationToken);
            if (stored is null) return new(archived.Location, chain.Break);
            await AuditReadAsync(author, session.SessionId, session.LastEventSeq, cancellationToken);
            await target.AddMemberAsync(name, (stream, token) => stored.CopyToAsync(stream, token), cancellationToken);
            return new(name, chain.Break);
        }

        var anchor = await AnchorChainHeadAsync(head, cancellationToken);
        await AuditReadAsync(author, session.SessionId, session.LastEventSeq, cancellationToken);
        ChainBreak? chainBreak = null;
        await target.AddMemberAsync(
            name, async (stream, token) => chainBreak = await bundle.WriteBundleAsync(stream, head, anchor, author.Actor.Subject, token),
            cancellationToken);
        return new(name, chainBreak);
    }
}
