using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;

namespace Cavra.Actors.WorkerAgent.Execution.Keeping;

/// <summary>
/// Uploads a step's artifacts to the orchestrator in chunks, waiting for each chunk to be confirmed. During an outage it retries and
/// resumes after the last stored chunk. A file counts as saved only after the orchestrator has verified its digest.
/// </summary>
/// <param name="stagingFolder">A worker-private folder for staging files downloaded from hosts.</param>
internal sealed class ArtifactUploader(
    IOrchestratorClient server, SessionId session, ImmutableArray<string> patterns, string stagingFolder, TimeProvider time)
{
    private const long ReservedBytes = 64 << 20;

    // Matches how long a worker may be disconnected from the orchestrator before its sessions are permanently abandoned.
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(15);

    /// <summary>The file names and glob patterns that select the artifacts.</summary>
    internal ImmutableArray<string> Patterns => patterns;

    /// <summary>Returns an error message if a file exceeds the storage quota; otherwise null.</summary>
    /// <exception cref="OrchestratorClientException">The quota cannot be retrieved from the orchestrator.</exception>
    internal async Task<string?> CheckQuotaAsync(IReadOnlyCollection<PendingArtifact> files, CancellationToken cancellationToken)
    {
        if (files.Count == 0)
            return null;
        var quota = await RetryWhileUnavailableAsync(() => server.GetArtifactQuotaAsync(session, cancellationToken), cancellationToken);
        var largest = files.MaxBy(f => f.Size)!;
        return largest.Size <= quota.Bytes
            ? null
            : $"{largest.Name} cannot be saved: its size is {FormatSize(largest.Size)}, but the available space is {FormatSize(quota.Bytes)} ({quota.Limit})";
    }

    /// <summary>Uploads the files. Returns either all of the saved artifacts or an error message.</summary>
    /// <exception cref="OrchestratorClientException">The orchestrator rejects a file or is unavailable for too long.</exception>
    internal async Task<(ImmutableArray<KeptFile> Kept, string? Problem)> UploadFilesAsync(
        IReadOnlyCollection<PendingArtifact> files, Redactor redactor, CancellationToken cancellationToken)
    {
        // Scan every file for secrets before uploading any of them.
        var artifacts = ImmutableArray.CreateBuilder<KeptFile>(files.Count);
        foreach (var file in files)
        {
            if (await Task.Run(() => ScanForSecrets(file, redactor, cancellationToken), cancellationToken) is { } problem)
                return ([], $"{redactor.MaskText(file.Name)} was not saved: {problem}");
            artifacts.Add(await HashFileAsync(file, cancellationToken));
        }

        foreach (var (file, artifact) in files.Zip(artifacts))
            await UploadFileAsync(file, artifact, cancellationToken);
        return (artifacts.MoveToImmutable(), null);
    }

    /// <summary>Returns an error message if copies of a host's files would fill the worker's disk, which can also be the server's.</summary>
    internal string? CheckStagingRoom(IReadOnlyCollection<PendingArtifact> files)
    {
        var size = files.Sum(file => (double)file.Size);
        if (size < KeptFile.ChunkBytes)
            return null;
        var drive = new DriveInfo(Path.GetDirectoryName(CreateStagingPath())!);
        return drive.TotalSize == 0 || drive.AvailableFreeSpace - size >= ReservedBytes
            ? null
            : $"the worker's disk has too little free space for {FormatSize((long)size)} of artifacts";
    }

    /// <summary>Returns a unique staging path for a file downloaded from a host.</summary>
    internal string CreateStagingPath()
    {
        Directory.CreateDirectory(stagingFolder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return Path.Combine(stagingFolder, Guid.NewGuid().ToString("n"));
    }

    /// <summary>Formats a byte count for display.</summary>
    internal static string FormatSize(long bytes) => bytes switch
    {
        < 10_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes} bytes"),
        < 10_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e3:0} kB"),
        < 10_000_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0} MB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0} GB"),
    };

    private async Task UploadFileAsync(PendingArtifact file, KeptFile artifact, CancellationToken cancellationToken)
    {
        await using var content = OpenFile(file);
        var buffer = new byte[KeptFile.ChunkBytes];
        Task<ArtifactUploadStatus> SendChunkAsync(long offset, ReadOnlyMemory<byte> chunk) =>
            RetryWhileUnavailableAsync(() =>
                server.UploadArtifactChunkAsync(session, new(artifact.Sha256, artifact.Size, offset, chunk), cancellationToken), cancellationToken);

        for (var status = await SendChunkAsync(0, default); !status.IsComplete;)
        {
            content.Position = status.StoredBytes;
            var read = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken);
            if (read == 0 && status.StoredBytes < artifact.Size)
                throw new IOException("the file was truncated while being read");
            status = await SendChunkAsync(status.StoredBytes, buffer.AsMemory(0, (int)Math.Min(read, artifact.Size - status.StoredBytes)));
        }
    }

    /// <summary>Retries a request with exponential backoff while the orchestrator is unavailable.</summary>
    private async Task<T> RetryWhileUnavailableAsync<T>(Func<Task<T>> request, CancellationToken cancellationToken)
    {
        var startedAt = time.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await request();
            }
            catch (OrchestratorClientException error) when (!IsPermanentError(error) && time.GetElapsedTime(startedAt) < RetryTimeout)
            {
                await Task.Delay(RetryDelay.CalculateBackoff(attempt, InitialRetryDelay, MaxRetryDelay), time, cancellationToken);
            }
        }
    }

    private static bool IsPermanentError(OrchestratorClientException error) =>
        error.IsPermanent || ApiError.IsAnyOf(error.Code, ApiError.NotFound, ApiError.FileTooLarge, ApiError.FilesFull, ApiError.DigestMismatch);

    private static async Task<KeptFile> HashFileAsync(PendingArtifact file, CancellationToken cancellationToken)
    {
        await using var content = OpenFile(file);
        return new KeptFile(file.Name, content.Length, Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellationToken)));
    }

    /// <summary>
    /// Returns an error message if the file's name or content contains a credential value, or if the file cannot be scanned; otherwise
    /// null.
    /// </summary>
    private static string? ScanForSecrets(PendingArtifact file, Redactor redactor, CancellationToken cancellationToken)
    {
        if (!redactor.HasSecrets)
            return null;
        using var scanner = redactor.OpenDetectionStream();
        scanner.Append(Encoding.UTF8.GetBytes(file.Name));
        if (scanner.FirstFoundCredentialId is { } credentialId)
            return $"the file contains the value of {credentialId}";
        using var content = new FileStream(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return new ArtifactSecretScanner(redactor, cancellationToken).ScanFile(content);
    }

    private static FileStream OpenFile(PendingArtifact file) =>
        new(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0, useAsync: true);
}
