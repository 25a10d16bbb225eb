using System.Security.Cryptography;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Retention;

/// <summary>
/// Archives a session's evidence: writes the bundle, verifies it as an auditor would, stores it, and only then records it in the database.
/// </summary>
internal sealed partial class SessionArchiver(
    IRetentionStore store,
    IEvidenceArchive archive,
    IEvidenceReader evidence,
    EvidenceBundleWriter writer,
    ICheckpointWriter checkpoints,
    IEvidenceSigner signer,
    EvidenceKeyRing keys,
    TimeProvider time,
    ILogger<SessionArchiver> log
)
{
    /// <summary>The subject that is recorded as the creator of the bundle.</summary>
    public const string ActorName = "system:retention";

    /// <summary>
    /// Archives a finished session. Returns false if the session can no longer be archived, because a legal hold was placed or another
    /// server archived it first.
    /// </summary>
    /// <exception cref="IOException">The archive rejected the bundle, or the evidence failed verification.</exception>
    public async Task<bool> TryArchiveSessionAsync(TenantId tenant, DueSession session, CancellationToken cancellationToken)
    {
        if (await evidence.GetEvidenceHeadAsync(tenant, session.SessionId, cancellationToken) is not { Session.Ended: true } head)
            return false;
        // Take the timestamp before reading the evidence. A comment added in the meantime is not in the bundle, so its time must be later
        // than the archive's.
        var archivedAt = time.GetUtcNow();
        await using var bundle = UnlinkedTempFile.Create();
        var sha256 = await WriteAndVerifyBundleAsync(bundle, head, cancellationToken);
        // Escape the tenant ID to prevent path traversal. The hash makes each bundle's name unique, so a slow server cannot overwrite a
        // bundle that another server has already archived.
        var location = archive.GetBundleLocation(string.Create(
            CultureInfo.InvariantCulture,
            $"tenant-{Uri.EscapeDataString(tenant.Value)}/{session.EndedAt.UtcDateTime:yyyy/MM}/evidence-{session.SessionId}-{sha256[..16]}.zip"));
        var archived = new SessionArchive
        {
            SessionId = session.SessionId,
            TenantId = tenant,
            ArchivedAt = archivedAt,
            Location = location,
            Sha256 = sha256,
            Bytes = bundle.Length,
            LastEventSeq = head.Session.LastEventSeq,
            Head = head.Hash,
            Tombstone = "",
        };
        // Sign before storing: if Vault is unavailable, the archive receives no bundle that would have to be removed again.
        var tombstone = await TombstoneSigner.SignAsync(archived, await signer.GetCurrentKeyAsync(cancellationToken), cancellationToken);
        if (!await store.TryStartArchiveAsync(location, archivedAt)) return false;
        await archive.SaveBundleAsync(location, bundle, sha256, cancellationToken);
        // If the save returns false, an earlier attempt whose response was lost may already have recorded this bundle.
        if (
            await store.TrySaveArchiveAsync(archived with { Tombstone = tombstone })
            || (await store.FindArchiveAsync(tenant, session.SessionId, cancellationToken))?.Location == location
        )
        {
            archive.MarkAsRetained(location);
            return true;
        }

        await DiscardBundleAsync(location, cancellationToken);
        return false;
    }

    /// <summary>Deletes bundles that a server stored but did not record because it died.</summary>
    /// <exception cref="IOException">The archive is unreachable. The next call continues the cleanup.</exception>
    public async Task DeleteOrphanedBundlesAsync(CancellationToken cancellationToken)
    {
        foreach (var location in await store.AbandonPendingArchivesAsync()) await DiscardBundleAsync(location, cancellationToken);
    }

    private async Task DiscardBundleAsync(string location, CancellationToken cancellationToken)
    {
        if (!await archive.TryDeleteBundleAsync(location, cancellationToken)) LogOrphanNotDeleted(location);
        await store.RemovePendingArchiveAsync(location);
    }

    private async Task<string> WriteAndVerifyBundleAsync(FileStream file, EvidenceHead head, CancellationToken cancellationToken)
    {
        var anchor = await checkpoints.WriteCheckpointAsync(new(head.Session.SessionId, head.Session.LastEventSeq, head.Hash), cancellationToken);
        await writer.WriteBundleAsync(file, head, anchor, ActorName, cancellationToken);
        file.Position = 0;
        var verification = EvidenceVerifier.Verify(file, keys.PublicKeys, []);
        if (verification.Verdict != EvidenceVerdict.Intact)
            throw new IOException(
                $"the evidence for run {head.Session.SessionId} failed verification: {string.Join("; ", verification.Findings.Take(3))}");
        file.Position = 0;
        var sha256 = Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancellationToken));
        file.Position = 0;
        return sha256;
    }

    [LoggerMessage(
        5621,
        LogLevel.Warning,
        "Could not delete {Location} from the archive. It was left behind by an interrupted archive operation and does not belong to any run"
    )]
    private partial void LogOrphanNotDeleted(string location);
}
