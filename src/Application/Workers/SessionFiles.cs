using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Transfers a session's input files and artifacts between the store and the session's worker.</summary>
public sealed class SessionFiles(IInputFileStore given, IKeptFileStore kept, KeptFileSettings settings)
{
    private const string NotIts = "The run is not assigned to this worker, or none of its steps has artifacts.";

    /// <summary>Returns an input file's content, or null if the session is not assigned to this worker or has no such file.</summary>
    public async Task<byte[]?> Load(AgentClient client, SessionId session, string digest, CancellationToken cancellationToken) =>
        await client.TenantOfFile(session, digest) is { } tenant ? await given.Load(tenant, digest, cancellationToken) : null;

    /// <summary>Returns the maximum size of the next artifact in bytes, and the name of the setting that limits it.</summary>
    public async Task<(long Bytes, string Limit, Refusal? Refusal)> Room(AgentClient client, SessionId session, CancellationToken cancellationToken)
    {
        if (await client.TenantOfKept(session) is not { } tenant) return (0, "", Refusal.Of(ApiError.NotFound, NotIts));
        var (run, all) = await kept.Used(tenant, session, cancellationToken);
        var (bytes, variable) = settings.Room(run, all);
        return (bytes, variable, null);
    }

    /// <summary>
    /// Stores a chunk of an artifact. An empty chunk starts the upload or, once all bytes are stored, completes it and verifies the digest.
    /// The result contains the next offset, so a worker that lost its connection can resume on any server.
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
