using System.Security.Cryptography;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Downloads a step's input files, once per assignment. They are stored next to the work folder, where steps cannot modify them. Their
/// digests are part of the step digest, so they are exactly the approved files. Also creates the uploader for the step's artifacts.
/// </summary>
internal sealed class StepFileTransferService(IOrchestratorClient server, WorkFolderManager folders)
{
    private const UnixFileMode ReadOnly = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Downloads the step's input files. Returns their local paths, or the reason that a download failed.</summary>
    internal async Task<(ImmutableArray<StepInputFile> Files, string? Problem)> DownloadInputFilesAsync(
        CommandFrame command,
        PlannedStep step,
        CancellationToken cancellationToken
    )
    {
        if (step.Files.IsDefaultOrEmpty)
            return ([], null);
        var files = ImmutableArray.CreateBuilder<StepInputFile>(step.Files.Length);
        foreach (var file in step.Files)
        {
            try
            {
                files.Add(new StepInputFile(file, await DownloadInputFileAsync(command, file, cancellationToken)));
            }
            catch (Exception error)
                when (error is OrchestratorClientException or IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                return ([], $"cannot download the file {file.Name}: {error.Message}");
            }
        }

        return (files.MoveToImmutable(), null);
    }

    /// <summary>Creates the uploader for a step's artifacts. Returns null for a rollback or a step without artifacts.</summary>
    internal ArtifactUploader? CreateArtifactUploader(CommandFrame command, PlannedStep step, TimeProvider time) =>
        command.IsRollback || step.Keep.IsDefaultOrEmpty
            ? null
            : new ArtifactUploader(
                server, command.SessionId, step.Keep, Path.Combine(folders.GetFilesFolderPath(command.AssignmentId), "kept"), time);

    private async Task<string> DownloadInputFileAsync(CommandFrame command, InputFile file, CancellationToken cancellationToken)
    {
        // The digest comes from the network and is used as a file name, so validate it.
        if (!InputFile.IsValidDigest(file.Sha256))
            throw new IOException("the file's digest is invalid");
        var folder = folders.GetFilesFolderPath(command.AssignmentId);
        var path = Path.Combine(folder, file.Sha256);
        if (File.Exists(path))
            return path;
        var content = await server.DownloadInputFileAsync(command.SessionId, file.Sha256, cancellationToken);
        if (Convert.ToHexStringLower(SHA256.HashData(content)) != file.Sha256)
            throw new IOException("the downloaded content does not match the approved file");
        WorkFolderManager.CreateFolder(folder);
        await File.WriteAllBytesAsync(path + ".part", content, cancellationToken);
        File.SetUnixFileMode(path + ".part", ReadOnly);
        File.Move(path + ".part", path);
        return path;
    }
}
