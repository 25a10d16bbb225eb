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
/// Brings files that a step left to the orchestrator, in pieces: each is confirmed before the next is read. While the orchestrator is away it waits,
/// and goes on behind the last piece that is there. A file counts as kept only when the orchestrator has compared its digest.
/// </summary>
/// <param name="gathering">A folder of the worker's own for files that come from other machines first.</param>
internal sealed class FileKeeper(IAgentServer server, SessionId session, ImmutableArray<string> keep, string gathering, TimeProvider time)
{
    // As long as a worker may be without its orchestrator before its sessions are given up for good.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(15);

    /// <summary>Names and patterns of the files.</summary>
    internal ImmutableArray<string> Names => keep;

    /// <summary>Why files of these sizes cannot be kept; null when there is room.</summary>
    /// <exception cref="AgentServerException">The orchestrator cannot be asked.</exception>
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

    /// <summary>Stores files; either all are kept, or the answer says why not.</summary>
    /// <exception cref="AgentServerException">The orchestrator refuses one, or was away for too long.</exception>
    internal async Task<(ImmutableArray<KeptFile> Kept, string? Problem)> Keep(
        IReadOnlyCollection<LeftFile> files, Redactor redactor, CancellationToken cancellationToken)
    {
        // All are looked at before the first one leaves.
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

    /// <summary>A new place for a file of another machine.</summary>
    internal string Gather()
    {
        Directory.CreateDirectory(gathering, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return Path.Combine(gathering, Guid.NewGuid().ToString("n"));
    }

    /// <summary>A size for people.</summary>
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

    /// <summary>Asks again while the orchestrator is away.</summary>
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

    /// <summary>Returns why a file must not be kept: it or its name has a credential's value, or it cannot be searched. Null if it may be.</summary>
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
