using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>
/// Contents of files that steps left and that are stored with their run, by the SHA-256 of their content. They go with the run's output. Calls throw
/// <see cref="StoreUnavailableException"/> when the database is away.
/// </summary>
public interface IKeptFileStore
{
    /// <summary>Bytes that the files of a session take, and those of its tenant, also what is only announced.</summary>
    Task<(long OfRun, long OfAll)> Used(TenantId tenant, SessionId session, CancellationToken cancellationToken);

    /// <summary>
    /// Announces a file, or finds how much of it is there. From now on only this worker adds to it. Null when there is no room for it.
    /// </summary>
    Task<KeptFileStand?> Begin(KeptFileId file, long size, WorkerId worker, KeptFileLimits limits, CancellationToken cancellationToken);

    /// <summary>
    /// Adds a piece that begins at <paramref name="offset"/>. One that does not follow what is there changes nothing; the answer says what does. Null
    /// when the worker has announced no such file.
    /// </summary>
    Task<KeptFileStand?> Add(
        SessionId session, string sha256, WorkerId worker, long offset, ReadOnlyMemory<byte> piece, CancellationToken cancellationToken);

    /// <summary>
    /// Reads all that is there and compares its digest. Only then is it a kept file; what is another content goes, and may be sent again.
    /// </summary>
    Task<bool> Finish(KeptFileId file, CancellationToken cancellationToken);

    /// <summary>Size of a file that is there as a whole; null when it is not.</summary>
    Task<long?> Size(KeptFileId file, CancellationToken cancellationToken);

    /// <summary>The stored piece that a byte stands in, from that byte on; empty behind the last one.</summary>
    Task<ReadOnlyMemory<byte>> Read(KeptFileId file, long offset, CancellationToken cancellationToken);
}

/// <summary>A stored content.</summary>
/// <param name="Tenant">Whose it is.</param>
/// <param name="Session">The run that it is stored with.</param>
/// <param name="Sha256">Its digest, lower-case hex.</param>
public sealed record KeptFileId(TenantId Tenant, SessionId Session, string Sha256);

/// <summary>How much of a file is stored.</summary>
/// <param name="Stored">Bytes that are there; the next piece begins behind them.</param>
/// <param name="IsWhole">Whether all are there and their digest is right.</param>
public sealed record KeptFileStand(long Stored, bool IsWhole);

/// <summary>Bytes that kept files may take.</summary>
/// <param name="File">One file.</param>
/// <param name="Run">All of a run.</param>
/// <param name="All">All of a tenant.</param>
public sealed record KeptFileLimits(long File, long Run, long All);
