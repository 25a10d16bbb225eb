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

/// <summary>Archives the evidence of one session: written, checked as an auditor would, stored, and only then noted.</summary>
internal sealed partial class SessionArchiver(
    IRetentionStore store,
    IEvidenceArchive archive,
    IEvidenceReader evidence,
    EvidenceBundle writer,
    ICheckpoints checkpoints,
    IEvidenceSigner signer,
    EvidenceKeys keys,
    TimeProvider time,
    ILogger<SessionArchiver> log
)
{
    /// <summary>Who the bundle says that it was made by.</summary>
    public const string Name = "system:retention";

    /// <summary>False when there is nothing to archive any more: a hold was placed, or another host was faster.</summary>
    /// <exception cref="IOException">The archive did not take it, or the evidence does not hold.</exception>
    public async Task<bool> Archive(TenantId tenant, DueSession session, CancellationToken cancellationToken)
    {
        if (await evidence.Head(tenant, session.SessionId, cancellationToken) is not { Session.Ended: true } head) return false;
        // Before the evidence is read: a comment that comes meanwhile is not in it, and must count as written afterwards.
        var at = time.GetUtcNow();
        await using var bundle = UnnamedFile.Open();
        var sha256 = await Write(bundle, head, cancellationToken);
        // An id is text and not a path: what it may hold of slashes and dots leads nowhere. The hash gives each bundle a name of its own: a host
        // that took too long, while another archived the session, replaces nothing.
        var location = archive.Locate(string.Create(
            CultureInfo.InvariantCulture,
            $"tenant-{Uri.EscapeDataString(tenant.Value)}/{session.EndedAt.UtcDateTime:yyyy/MM}/evidence-{session.SessionId}-{sha256[..16]}.zip"));
        var archived = new SessionArchive
        {
            SessionId = session.SessionId,
            TenantId = tenant,
            ArchivedAt = at,
            Location = location,
            Sha256 = sha256,
            Bytes = bundle.Length,
            LastEventSeq = head.Session.LastEventSeq,
            Head = head.Hash,
            Tombstone = "",
        };
        // Sign before storing: if Vault is unavailable, the archive receives no bundle that would have to be removed again.
        var tombstone = await Tombstone.SignAsync(archived, await signer.GetCurrentKeyAsync(cancellationToken), cancellationToken);
        if (!await store.BeginArchive(location, at)) return false;
        await archive.Save(location, bundle, sha256, cancellationToken);
        // Not recorded now, but perhaps by a first try whose answer was lost.
        if (
            await store.Save(archived with { Tombstone = tombstone })
            || (await store.Find(tenant, session.SessionId, cancellationToken))?.Location == location
        )
        {
            archive.Keep(location);
            return true;
        }

        await Discard(location, cancellationToken);
        return false;
    }

    /// <summary>Removes what hosts wrote and did not live to record.</summary>
    /// <exception cref="IOException">The archive cannot be reached; the next call goes on.</exception>
    public async Task RemoveUnrecorded(CancellationToken cancellationToken)
    {
        foreach (var location in await store.GiveUpArchives()) await Discard(location, cancellationToken);
    }

    private async Task Discard(string location, CancellationToken cancellationToken)
    {
        if (!await archive.Discard(location, cancellationToken)) LogKept(location);
        await store.ForgetArchive(location);
    }

    private async Task<string> Write(FileStream file, EvidenceHead head, CancellationToken cancellationToken)
    {
        var anchor = await checkpoints.Checkpoint(new(head.Session.SessionId, head.Session.LastEventSeq, head.Hash), cancellationToken);
        await writer.Write(file, head, anchor, Name, cancellationToken);
        file.Position = 0;
        var check = BundleVerifier.Verify(file, keys.PublicKeys, []);
        if (check.Verdict != Verdict.Intact)
            throw new IOException($"the evidence for run {head.Session.SessionId} failed verification: {string.Join("; ", check.Findings.Take(3))}");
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
    private partial void LogKept(string location);
}
