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
/// <param name="gathering">A worker-private folder for staging files downloaded from hosts.</param>
internal sealed class FileKeeper(IAgentServer server, SessionId session, ImmutableArray<string> keep, string gathering, TimeProvider time)
{
    // Matches how long a worker may be disconnected from the orchestrator before its sessions are permanently abandoned.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(15);

    /// <summary>The file names and glob patterns that select the artifacts.</summary>
    internal ImmutableArray<string> Names => keep;

    /// <summary>Returns an error message if a file exceeds the storage quota; otherwise null.</summary>
    /// <exception cref="AgentServerException">The quota cannot be retrieved from the orchestrator.</exception>
    internal async Task<string?> RoomProblem(IReadOnlyCollection<LeftFile> files, CancellationToken cancellationToken)
    {
        if (files.Count == 0)
            return null;
        var room = await Patiently(() => server.RoomForFiles(session, cancellationToken), cancellationToken);
        var largest = files.MaxBy(f => f.Size)!;
        return largest.Size <= room.Bytes
            ? null
            : $"{largest.Name} cannot be saved: its size is {Bytes(largest.Size)}, but the available space is {Bytes(room.Bytes)} ({room.Limit})";
    }

    /// <summary>Uploads the files. Returns either all of the saved artifacts or an error message.</summary>
    /// <exception cref="AgentServerException">The orchestrator rejects a file or is unavailable for too long.</exception>
    internal async Task<(ImmutableArray<KeptFile> Kept, string? Problem)> Keep(
        IReadOnlyCollection<LeftFile> files, Redactor redactor, CancellationToken cancellationToken)
    {
        // Scan every file for secrets before uploading any of them.
        var kept = ImmutableArray.CreateBuilder<KeptFile>(files.Count);
        foreach (var file in files)
        {
            if (await Task.Run(() => FindSecret(file, redactor, cancellationToken), cancellationToken) is { } problem)
                return ([], $"{redactor.Text(file.Name)} was not saved: {problem}");
            kept.Add(await Digested(file, cancellationToken));
        }

        foreach (var (file, known) in files.Zip(kept))
            await Send(file, known, cancellationToken);
        return (kept.MoveToImmutable(), null);
    }

    /// <summary>Returns a unique staging path for a file downloaded from a host.</summary>
    internal string Gather()
    {
        Directory.CreateDirectory(gathering, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return Path.Combine(gathering, Guid.NewGuid().ToString("n"));
    }

    /// <summary>Formats a byte count for display.</summary>
    internal static string Bytes(long bytes) => bytes switch
    {
        < 10_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes} bytes"),
        < 10_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e3:0} kB"),
        < 10_000_000_000 => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0} MB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0} GB"),
    };

    private async Task Send(LeftFile file, KeptFile known, CancellationToken cancellationToken)
    {
        await using var content = Open(file);
        var buffer = new byte[KeptFile.PieceBytes];
        Task<KeptFileStand> Say(long offset, ReadOnlyMemory<byte> piece) =>
            Patiently(() => server.KeepFile(session, new(known.Sha256, known.Size, offset, piece), cancellationToken), cancellationToken);

        for (var stand = await Say(0, default); !stand.IsWhole;)
        {
            content.Position = stand.Stored;
            var read = await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken);
            if (read == 0 && stand.Stored < known.Size)
                throw new IOException("the file was truncated while being read");
            stand = await Say(stand.Stored, buffer.AsMemory(0, (int)Math.Min(read, known.Size - stand.Stored)));
        }
    }

    /// <summary>Retries a request with exponential backoff while the orchestrator is unavailable.</summary>
    private async Task<T> Patiently<T>(Func<Task<T>> ask, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await ask();
            }
            catch (AgentServerException error) when (!IsAnswer(error) && time.GetElapsedTime(began) < Patience)
            {
                await Task.Delay(RetryDelay.Calculate(attempt, InitialRetryDelay, LongestPause), time, cancellationToken);
            }
        }
    }

    private static bool IsAnswer(AgentServerException error) =>
        error.IsFinal || ApiError.IsAnyOf(error.Code, ApiError.NotFound, ApiError.FileTooLarge, ApiError.FilesFull, ApiError.DigestMismatch);

    private static async Task<KeptFile> Digested(LeftFile file, CancellationToken cancellationToken)
    {
        await using var content = Open(file);
        return new KeptFile(file.Name, content.Length, Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellationToken)));
    }

    /// <summary>
    /// Returns an error message if the file's name or content contains a credential value, or if the file cannot be scanned; otherwise
    /// null.
    /// </summary>
    private static string? FindSecret(LeftFile file, Redactor redactor, CancellationToken cancellationToken)
    {
        if (!redactor.HasValues)
            return null;
        using var look = redactor.Look();
        look.Push(Encoding.UTF8.GetBytes(file.Name));
        if (look.FoundValue is { } named)
            return $"the file contains the value of {named}";
        using var content = new FileStream(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        return new SecretSearch(redactor, cancellationToken).FindProblem(content);
    }

    private static FileStream Open(LeftFile file) =>
        new(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0, useAsync: true);
}
