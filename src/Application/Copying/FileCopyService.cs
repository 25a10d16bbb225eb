using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Copying;

/// <summary>
/// Passes files between requesters and workers through the database, so that any server can handle any chunk. Both ends check the hash, so the
/// server computes one only for content that it reads itself.
/// </summary>
public sealed class FileCopyService(
    ICopyChunkStore store, IDatabaseDisk disk, IChunkCipher cipher, StepFileReader files, IAuditLog audit, TimeProvider time)
{
    private static readonly Refusal Lost =
        Refusal.Create(ApiError.NoSuchFile, "The server has lost a part of the file, as after a crash or failover of its database. Try again.");

    private readonly EncryptedChunkStore _chunks = new(store, disk, cipher);

    /// <param name="offset">How many bytes of the stored chunk to keep before the content.</param>
    public async Task<Refusal?> SaveUploadAsync(
        Actor actor, string id, int number, int offset, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var upload = GetUploadId(actor.Tenant, actor.Subject, id);
        if (offset == 0) return await _chunks.SaveAsync(upload, number, content, cancellationToken);
        var stored = await _chunks.LoadAsync(upload, number, cancellationToken);
        if (stored.Item is not { } start || start.Length < offset) return stored.Refusal ?? EncryptedChunkStore.Missing;
        byte[] joined = [.. start.AsSpan(0, offset), .. content.Span];
        return await _chunks.SaveAsync(upload, number, joined, cancellationToken);
    }

    public Task<bool> TryRemoveUploadAsync(Actor actor, string id, CancellationToken cancellationToken) =>
        store.TryExpireAsync(GetUploadId(actor.Tenant, actor.Subject, id), cancellationToken);

    /// <summary>Refuses a request whose uploads are incomplete, so that nobody is asked to approve it.</summary>
    public async Task<Refusal?> CheckUploadsAsync(Actor actor, AdHocCommand command, CancellationToken cancellationToken)
    {
        foreach (var (upload, size) in command.GetAllCommands().SelectMany(ListUploads))
        {
            var id = GetUploadId(actor.Tenant, actor.Subject, upload);
            if (await store.GetSizeAsync(id, FileCopy.CountChunks(size), cancellationToken) != size)
                return EncryptedChunkStore.Missing;
        }

        return null;
    }

    /// <summary>Keeps the uploads of a run that starts later.</summary>
    public async Task RetainUploadsAsync(Actor actor, AdHocCommand command, RunWindow window, CancellationToken cancellationToken)
    {
        foreach (var (upload, _) in command.GetAllCommands().SelectMany(ListUploads))
            await store.RetainAsync(GetUploadId(actor.Tenant, actor.Subject, upload), window.StartBy, cancellationToken);
    }

    /// <summary>Returns an upload of one chunk. Returns null if it is missing, or if its owner has replaced the content.</summary>
    public async Task<byte[]?> FindUploadAsync(TenantId tenant, string owner, string id, string sha256, CancellationToken cancellationToken)
    {
        var content = (await _chunks.LoadAsync(GetUploadId(tenant, owner, id), 1, cancellationToken)).Item;
        return content is not null && Convert.ToHexStringLower(SHA256.HashData(content)) == sha256 ? content : null;
    }

    /// <summary>Returns the archive that the actor has uploaded for a command, or null if it is missing.</summary>
    public async Task<byte[]?> FindLocalFilesAsync(Actor actor, Actors.Kubernetes.LocalFiles files, CancellationToken cancellationToken) =>
        (await _chunks.LoadAsync(GetUploadId(actor.Tenant, actor.Subject, files.Id), 1, cancellationToken)).Item;

    /// <summary>Returns the step that downloads a file. A run has at most one.</summary>
    public static StepView? FindDownload(SessionView run) => run.Steps.FirstOrDefault(step => step is { Copy.Upload: null });

    /// <summary>Returns a chunk of a run's download to its requester. Every request for content is audited.</summary>
    public async Task<EditResult<byte[]>> ReadDownloadAsync(ChangeAuthor reader, SessionView run, int number, CancellationToken cancellationToken)
    {
        var refusal = CheckDownload(reader.Actor, run);
        if (number != FileCopy.SummaryChunk)
        {
            var entry = reader.CreateAuditEntry(time.GetUtcNow(), "download.read", $"session:{run.SessionId}", $"chunk {number}");
            await audit.WriteEntryAsync(refusal is null ? entry : entry with { Outcome = refusal.Code }, cancellationToken);
        }

        return refusal is null ? await _chunks.LoadAsync(GetDownloadId(run), number, cancellationToken) : new(null, refusal);
    }

    public async Task<Refusal?> RemoveDownloadAsync(Actor actor, SessionView run, CancellationToken cancellationToken)
    {
        var refusal = CheckDownload(actor, run);
        if (refusal is null)
            await store.TryExpireAsync(GetDownloadId(run), cancellationToken);
        return refusal;
    }

    /// <summary>Serves the worker to which the run is assigned. A preview loads the upload of a later step.</summary>
    internal async Task<(SavedObject? Found, Refusal? Refusal)> HandleWorkerRequestAsync(
        SessionView run, SavedObjectRequest request, CancellationToken cancellationToken)
    {
        var number = (int)(request.Position % SavedObject.PositionsPerAttempt);
        var step = run.State == SessionState.Executing ? run.Steps.FirstOrDefault(step => step.StepNumber == request.StepNumber) : null;
        if (request.Action == SavedObjectAction.LoadChunk && (step?.Copy?.Upload?.Id ?? step?.LocalFiles?.Id ?? step?.SqlSecrets?.Id) is { } id)
        {
            var chunk = await _chunks.LoadAsync(GetUploadId(run.TenantId, run.RequestedBy, id), number, cancellationToken);
            return (chunk.Item is null ? null : new(request.Position, chunk.Item), chunk.Refusal);
        }

        var isDownloading = step is { Copy.Upload: null } && step.Attempt == SavedObject.GetAttempt(request.Position);
        if (request.Action != SavedObjectAction.SaveChunk || !isDownloading)
            return (null, Refusal.Create(ApiError.StaleAssignment, $"Step {request.StepNumber} is not transferring this file."));
        if (number > FileCopy.SummaryChunk || request.Content.Length > FileCopy.ChunkBytes)
            return (null, Refusal.Create(ApiError.FileTooLarge, "The chunk is beyond the size limit."));
        var download = GetDownloadId(run);
        // The summary is stored first, so that a crash between the two steps cannot go unnoticed.
        var refusal = await _chunks.SaveAsync(download, number, request.Content, cancellationToken);
        if (refusal is not null || number != FileCopy.SummaryChunk || await IsWholeAsync(download, request.Content, cancellationToken))
            return (null, refusal);
        await store.TryExpireAsync(download, cancellationToken);
        return (null, Lost);
    }

    /// <summary>Serves a step's folder, input files and standard input to the worker to which the run is assigned.</summary>
    internal async Task<(SavedObject? Found, Refusal? Refusal)> LoadStepFileChunkAsync(
        SessionView run, SavedObjectRequest request, CancellationToken cancellationToken)
    {
        var (index, number) = StepFileChunk.FromStepNumber((int)(request.Position % SavedObject.PositionsPerAttempt));
        var step = run.Steps.FirstOrDefault(each => each.StepNumber == request.StepNumber);
        if (step is not { Files.IsDefault: false } || index >= step.Files.Length)
            return (null, Refusal.Create(ApiError.StaleAssignment, $"Step {request.StepNumber} has no such file."));
        var chunk = await files.LoadChunkAsync(run.TenantId, run.RequestedBy, step.Files[index], number, cancellationToken);
        return (chunk.Item is null ? null : new(request.Position, chunk.Item), chunk.Refusal);
    }

    private static IEnumerable<(string Id, long Size)> ListUploads(AdHocCommand command)
    {
        if (command.Copy?.Upload is { } file) yield return (file.Id, file.Size);
        if (command.Files is { } files) yield return (files.Id, files.Size);
        if (command.Folder is { UploadId: { } archive } folder) yield return (archive, folder.Size);
        if (command.Secrets is { } secrets) yield return (secrets.Id, secrets.Size);
        if (command.Input is { } input) yield return (input.Id, input.Size);
    }

    /// <param name="summary">The file's hash and size.</param>
    private async Task<bool> IsWholeAsync(StoredCopyId id, byte[] summary, CancellationToken cancellationToken) =>
        long.TryParse(Encoding.ASCII.GetString(summary).Split(' ')[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var size)
        && await store.GetSizeAsync(id, FileCopy.SummaryChunk, cancellationToken) == size + summary.Length;

    private static Refusal? CheckDownload(Actor actor, SessionView run)
    {
        if (FindDownload(run) is not { State: StepState.Succeeded } step)
            return Refusal.Create(ApiError.NoSuchFile, "This run is not a completed download.");
        // An agent that acts for a person has that person's subject.
        if (actor.Source == SessionSource.Agent && step.Copy is { RefusedPaths: null, Export: null })
            return Refusal.Create(ApiError.PersonRequired, "An AI agent can fetch only its own downloads, which are checked for credentials.");
        return actor.Subject == run.RequestedBy ? null : Refusal.Create(ApiError.Forbidden, "Only the requester can fetch a download.");
    }

    private static StoredCopyId GetUploadId(TenantId tenant, string owner, string id) => EncryptedChunkStore.GetUploadId(tenant, owner, id);

    private static StoredCopyId GetDownloadId(SessionView run) =>
        new(run.TenantId, run.RequestedBy, FormattableString.Invariant($"download-{run.SessionId}-{FindDownload(run)!.Attempt}"));
}
