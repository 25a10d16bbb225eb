using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Files that pass between the store and the worker that has their session: inputs of its steps, and what these keep.</summary>
public sealed class SessionFiles(IInputFileStore given, IKeptFileStore kept, KeptFileSettings settings)
{
    private const string NotIts = "The run is not assigned to this worker, or none of its steps has artifacts.";

    /// <summary>The content of an input file; null when the worker has no session with such a file.</summary>
    public async Task<byte[]?> Load(AgentClient client, SessionId session, string digest, CancellationToken cancellationToken) =>
        await client.TenantOfFile(session, digest) is { } tenant ? await given.Load(tenant, digest, cancellationToken) : null;

    /// <summary>Bytes that the next kept file may have, and the setting that says so.</summary>
    public async Task<(long Bytes, string Limit, Refusal? Refusal)> Room(AgentClient client, SessionId session, CancellationToken cancellationToken)
    {
        if (await client.TenantOfKept(session) is not { } tenant) return (0, "", Refusal.Of(ApiError.NotFound, NotIts));
        var (run, all) = await kept.Used(tenant, session, cancellationToken);
        var (bytes, variable) = settings.Room(run, all);
        return (bytes, variable, null);
    }

    /// <summary>
    /// Takes a piece of a file. An empty one announces the file, or ends it when all is there: its digest is compared then. The answer says what is
    /// to come next, so that a worker which lost its connection goes on from there, at whatever host.
    /// </summary>
    public async Task<(KeptFileStand? Stand, Refusal? Refusal)> Keep(
        AgentClient client, SessionId session, KeptFileChunk piece, CancellationToken cancellationToken)
    {
        if (!piece.Content.IsEmpty)
            return await kept.Add(session, piece.Sha256, client.Worker, piece.Offset, piece.Content, cancellationToken) is { } added
                ? (added, null)
                : (null, Refusal.Of(ApiError.NotFound, "The worker has not started an upload for this file."));
        if (await client.TenantOfKept(session) is not { } tenant) return (null, Refusal.Of(ApiError.NotFound, NotIts));
        var file = new KeptFileId(tenant, session, piece.Sha256);
        if (await kept.Begin(file, piece.Size, client.Worker, settings.Limits, cancellationToken) is not { } stand)
            return (null, Refusal.Of(ApiError.FilesFull, $"There is not enough storage for an artifact of {piece.Size} bytes."));
        if (stand.IsWhole || stand.Stored < piece.Size) return (stand, null);
        return await kept.Finish(file, cancellationToken)
            ? (stand with { IsWhole = true }, null)
            : (null, Refusal.Of(ApiError.DigestMismatch,
                "The uploaded content does not match the declared file and was discarded. Upload it again."));
    }
}
