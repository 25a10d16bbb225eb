using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cavra.Actors.Databases;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Folders;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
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
                files.Add(await GetInputFileAsync(tenant, command, file, time, cancellationToken));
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
        TenantId tenant, CommandFrame command, InputFile file, TimeProvider time, CancellationToken cancellationToken)
    {
        // The digest comes from the network and is used as a file name, so validate it.
        if (!InputFile.IsValidDigest(file.Sha256))
            throw new IOException("the file's digest is invalid");
        var parts = file.IsPiped ? ReadUploadAsync(command, file, time, cancellationToken) : ReadPartsAsync(command, file, cancellationToken);
        // Cache only folders, which belong to the runbook. A run's input files may be confidential, and are deleted when the run ends.
        if (file.Input == InputFile.StepFolderInputName)
        {
            var cached = await cache.AcquireAsync(
                tenant, file.Sha256, target => SaveAsync(parts, file, target, cancellationToken), cancellationToken);
            return new(file, cached.ArchivePath) { Cached = cached };
        }

        var folder = folders.GetFilesFolderPath(command.AssignmentId);
        var path = Path.Combine(folder, file.Sha256);
        if (!File.Exists(path))
        {
            WorkFolderManager.CreateFolder(folder);
            await SaveAsync(parts, file, path, cancellationToken);
        }

        return new(file, path);
    }

    private static async Task SaveAsync(IAsyncEnumerable<byte[]> parts, InputFile file, string path, CancellationToken cancellationToken)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await using (var output = File.Create(path + ".part"))
        {
            await foreach (var content in parts.WithCancellation(cancellationToken))
            {
                if (output.Length + content.Length > file.Size)
                    throw new IOException("the downloaded content is larger than the approved file");
                hash.AppendData(content);
                await output.WriteAsync(content, cancellationToken);
            }
        }

        if (Convert.ToHexStringLower(hash.GetHashAndReset()) != file.Sha256)
            throw new IOException("the downloaded content does not match the approved file");
        File.SetUnixFileMode(path + ".part", ReadOnly);
        File.Move(path + ".part", path);
    }

    private async IAsyncEnumerable<byte[]> ReadUploadAsync(
        CommandFrame command, InputFile file, TimeProvider time, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var chunks = CreateChunkClient(command, time);
        for (var number = 1; number <= FileCopy.CountChunks(file.Size); number++)
        {
            var chunk = await chunks.LoadChunkAsync(PipedInput.ChunkOffset + number, cancellationToken);
            yield return chunk;
            ChunkBufferPool.Return(chunk);
        }
    }

    private async IAsyncEnumerable<byte[]> ReadPartsAsync(
        CommandFrame command, InputFile file, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var part in await ListPartsAsync(command, file, cancellationToken))
            yield return await server.DownloadInputFileAsync(command.SessionId, part, cancellationToken);
    }

    /// <summary>Returns the digests to download, in order. Only a large folder has more than one part.</summary>
    private async Task<string[]> ListPartsAsync(CommandFrame command, InputFile file, CancellationToken cancellationToken)
    {
        if (file.Size <= InputFile.MaxBytes)
            return [file.Sha256];
        var parts = Encoding.ASCII.GetString(await server.DownloadInputFileAsync(command.SessionId, file.Sha256, cancellationToken)).Split('\n');
        return parts.Length <= InputFile.MaxParts && parts.All(InputFile.IsValidDigest)
            ? parts
            : throw new IOException("the server sent an invalid list of file chunks");
    }
}
