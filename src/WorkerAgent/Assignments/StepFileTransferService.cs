using Cavra.Actors.Databases;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Execution.Piping;
using Cavra.Actors.WorkerAgent.Hosts.Copying;
using Cavra.Actors.WorkerAgent.Undo;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Downloads a step's input files, once per assignment, and its folder, unless that is cached. Steps cannot modify the downloads. Their
/// digests are part of the step digest, so they are exactly the approved files. Also creates the uploader for the step's artifacts.
/// </summary>
internal sealed class StepFileTransferService(IOrchestratorClient server, WorkFolderManager folders, StepFolderCache cache)
{
    private const UnixFileMode ReadOnly = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly InputSpool _spool = new();

    /// <summary>
    /// Downloads the step's input files. Returns their local paths, or the reason that a download failed. The caller must pass the files to
    /// <see cref="ReleaseInputFiles"/> when the step has ended.
    /// </summary>
    internal async Task<(ImmutableArray<StepInputFile> Files, string? Problem)> DownloadInputFilesAsync(
        TenantId tenant,
        CommandFrame command,
        PlannedStep step,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var needed = PipedInput.SelectFiles(step, command.IsRollback);
        var files = ImmutableArray.CreateBuilder<StepInputFile>(needed.Length);
        foreach (var file in needed)
        {
            try
            {
                var chunks = UploadReader.ReadChunksAsync(CreateChunkClient(command, time), step, file, cancellationToken);
                files.Add(await GetInputFileAsync(tenant, command, file, chunks, cancellationToken));
            }
            catch (Exception error)
                when (error is OrchestratorClientException or IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                ReleaseInputFiles(files);
                return ([], $"cannot download the file {file.Name}: {error.Message}");
            }
        }

        return (files.MoveToImmutable(), null);
    }

    internal void ReleaseInputFiles(IEnumerable<StepInputFile> files)
    {
        foreach (var cached in files.Select(file => file.Cached).OfType<CachedStepFolder>())
            cache.Release(cached);
    }

    /// <summary>Creates the uploader for the files listed under <c>keep</c> or fetched by a playbook. Returns null if there can be none.</summary>
    internal ArtifactUploader? CreateArtifactUploader(CommandFrame command, PlannedStep step, TimeProvider time) =>
        (command.IsRollback || step.Keep.IsDefaultOrEmpty) && !StepConnectorRegistry.GetForStep(step).SavesUndeclaredArtifacts
            ? null
            : new ArtifactUploader(server, command.SessionId, step.Keep.IsDefault ? [] : step.Keep,
                Path.Combine(folders.GetFilesFolderPath(command.AssignmentId), "kept"), time);

    /// <summary>Creates the client for the objects that a step saves or undoes. Returns null for any other step.</summary>
    internal SavedObjectClient? CreateSavedObjectClient(CommandFrame command, PlannedStep step, TimeProvider time) =>
        step is { Rollback.Automatic: true } or { OfferedUndo: not null } or { Undo: not null }
            ? new(server.AccessSavedObjectAsync, command.SessionId, step.Number, command.Attempt, time)
            : null;

    internal SavedObjectClient CreateChunkClient(CommandFrame command, TimeProvider time) =>
        new(server.AccessSavedObjectAsync, command.SessionId, command.StepNumber, command.Attempt, time);

    /// <summary>Creates the function that stores the pages of a database step's result. Returns null for any other step.</summary>
    internal Func<SqlResultPage, Task>? CreateResultSaver(CommandFrame command, PlannedStep step, TimeProvider time) =>
        step.Database is null ? null : page =>
            new SavedObjectClient(server.AccessSavedObjectAsync, command.SessionId, step.Number, command.Attempt, time)
                .SaveResultPageAsync(page, command.IsRollback);

    private async Task<StepInputFile> GetInputFileAsync(
        TenantId tenant, CommandFrame command, InputFile file, IAsyncEnumerable<byte[]> chunks, CancellationToken cancellationToken)
    {
        // The digest comes from the network and is used as a file name, so validate it.
        if (!InputFile.IsValidDigest(file.Sha256))
            throw new IOException("the file's digest is invalid");
        // Cache only stored folders. A run's input files and uploads may be confidential, and are deleted when the run ends.
        if (file is { Input: InputFile.StepFolderInputName, UploadId: null })
        {
            var cached = await cache.AcquireAsync(
                tenant, file.Sha256, target => SaveAsync(chunks, file, target, cancellationToken), cancellationToken);
            return new(file, cached.ArchivePath) { Cached = cached };
        }

        var folder = folders.GetFilesFolderPath(command.AssignmentId);
        var path = Path.Combine(folder, file.IsPiped ? _spool.GetFileName(file) : file.Sha256);
        if (!File.Exists(path))
        {
            WorkFolderManager.CreateFolder(folder);
            await SaveAsync(chunks, file, path, cancellationToken);
        }

        return new(file, path) { Spool = file.IsPiped ? _spool : null };
    }

    private async Task SaveAsync(IAsyncEnumerable<byte[]> chunks, InputFile file, string path, CancellationToken cancellationToken)
    {
        var partial = path + ".part";
        await using (var output = file.IsPiped ? _spool.Create(file, partial) : File.Create(partial))
        {
            await foreach (var chunk in chunks.WithCancellation(cancellationToken))
            {
                await output.WriteAsync(chunk, cancellationToken);
                ChunkBufferPool.Return(chunk);
            }
        }

        File.SetUnixFileMode(partial, ReadOnly);
        File.Move(partial, path);
    }
}
