using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>A run's bundle in a file of several.</summary>
/// <param name="File">Its name there, or where it lies when it cannot be had here.</param>
/// <param name="Break">Where the run's chain of events breaks, if it does.</param>
internal readonly record struct ExportedBundle(string File, ChainBreak? Break);

/// <summary>
/// Adds sessions' bundles to a file of several. Each head is anchored and each read is in the audit log before the bundle's first byte leaves.
/// </summary>
internal sealed class EvidenceExport(
    ICheckpoints checkpoints,
    IAuditLog audit,
    EvidenceBundle bundle,
    IRetentionStore retention,
    IEvidenceArchive archive,
    ChainRoute chains,
    TimeProvider time
)
{
    /// <summary>Adds a session's bundle.</summary>
    /// <exception cref="IOException">The head cannot be anchored, or the archived bundle not be read.</exception>
    public async Task<ExportedBundle> Add(HttpContext context, SignedZip to, EvidenceHead head)
    {
        var (session, cancellationToken) = (head.Session, context.RequestAborted);
        var name = MemberNames.Bundle(session.SessionId.Value);
        // An archived session has one bundle: a new one would lack what retention has removed.
        if (await retention.Find(session.TenantId, session.SessionId, cancellationToken) is { } archived)
        {
            var found = (await chains.Check(head, cancellationToken)).Break;
            await using var stored = await archive.Open(archived.Location, cancellationToken);
            if (stored is null) return new(archived.Location, found);
            await Note(context, head);
            await to.Add(name, (stream, token) => stored.CopyToAsync(stream, token), cancellationToken);
            return new(name, found);
        }

        var anchor = await checkpoints.Checkpoint(new(session.SessionId, session.LastEventSeq, head.Hash), cancellationToken);
        await Note(context, head);
        ChainBreak? broken = null;
        await to.Add(
            name,
            async (stream, token) => broken = await bundle.Write(stream, head, anchor, Caller.ActorOf(context).Subject, token),
            cancellationToken);
        return new(name, broken);
    }

    private Task Note(HttpContext context, EvidenceHead head)
    {
        var actor = Caller.ActorOf(context);
        var entry = new AuditEntry(
            time.GetUtcNow(),
            actor.Subject,
            actor.Tenant,
            "evidence.read",
            $"session:{head.Session.SessionId}",
            "ok",
            actor.Ip,
            RequestTrace.Of(context).TraceId,
            $"events 1 to {head.Session.LastEventSeq}"
        );
        return audit.Write(entry, context.RequestAborted);
    }
}
