using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>
/// Stores responses so that retried POST requests are idempotent. Records for session commands are written with the session's events and
/// are only read here. Responses to other commands are written through this store.
/// </summary>
public interface IIdempotencyStore
{
    /// <summary>Returns the record for an idempotency key, or null if there is none or it is older than 24 hours.</summary>
    Task<IdempotencyRecord?> FindByKeyAsync(TenantId tenant, string key, CancellationToken cancellationToken);

    /// <summary>Saves a response. Returns false if another request used the key first.</summary>
    Task<bool> TryAddAsync(TenantId tenant, IdempotencyRecord record, CancellationToken cancellationToken);
}

/// <summary>
/// The first use of an idempotency key. For a session command, it holds the session and the event from which the response is rebuilt. For
/// other commands, it holds the response itself.
/// </summary>
public sealed record IdempotencyRecord(
    string Key,
    string Route,
    string BodyDigest,
    int Status,
    SessionId? Session,
    long? EventId,
    string? Body,
    string? Location
);
