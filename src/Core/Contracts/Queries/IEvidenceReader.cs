using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Reads what evidence is made of, as of one event. Tenant-scoped: another tenant's session does not exist here.</summary>
public interface IEvidenceReader
{
    /// <summary>The chain's head and the plan; null when the tenant has no such session.</summary>
    Task<EvidenceHead?> Head(TenantId tenant, SessionId session, CancellationToken cancellationToken);

    /// <summary>What a step wrote to a stream (stdout or stderr) up to an event, in order and in pieces of at most 4 MiB.</summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> Output(
        TenantId tenant,
        SessionId session,
        int step,
        string stream,
        long upTo,
        CancellationToken cancellationToken
    );
}

/// <summary>Reads which heads have changed, over all tenants; for the keeper of checkpoints only.</summary>
public interface IChainHeads
{
    /// <summary>Heads of sessions above <paramref name="after"/> that were written since an instant, in order of their number.</summary>
    Task<IReadOnlyList<ChainHead>> ChangedSince(DateTimeOffset since, SessionId after, int limit, CancellationToken cancellationToken);
}

/// <summary>The head of a session's chain.</summary>
public readonly record struct ChainHead(SessionId Session, long EventId, ImmutableArray<byte> Hash);

/// <summary>A session's head with what never changes of it.</summary>
public sealed record EvidenceHead
{
    /// <summary>Tenant, environment, sandbox profile, last event, and whether the session has ended.</summary>
    public required SessionHead Session { get; init; }

    /// <summary>Hash of the last event.</summary>
    public required ImmutableArray<byte> Hash { get; init; }

    /// <summary>The plan that the session was started with, as the JSON text that was stored.</summary>
    public required string PlanJson { get; init; }

    /// <summary>The plan's digest.</summary>
    public required string PlanDigest { get; init; }
}
