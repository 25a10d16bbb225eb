using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Finds entries of the audit log.</summary>
public interface IAuditSearch
{
    /// <summary>
    /// Entries of a tenant that pass a filter, newest first. A page looks through a bounded part of the log: it may hold fewer entries than asked
    /// for, and even none, while older ones follow; only a null cursor means the end.
    /// </summary>
    Task<Page<AuditEntry>> Search(TenantId tenant, AuditFilter filter, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>What an entry must have. A <c>*</c> at the end of actor, action or object stands for any ending.</summary>
public sealed record AuditFilter
{
    /// <summary>Text in any of the entry's fields, in any case.</summary>
    public string? Text { get; init; }

    /// <summary>Who did it.</summary>
    public string? Actor { get; init; }

    /// <summary>What was done, such as <c>session.create</c> or <c>session.*</c>.</summary>
    public string? Action { get; init; }

    /// <summary>What it was done to, such as <c>session:12</c>.</summary>
    public string? Object { get; init; }

    /// <summary>Only what service accounts did, and what AI agents did in a person's name.</summary>
    public bool ByPrograms { get; init; }

    /// <summary>Whether it was refused; null for both.</summary>
    public bool? Refused { get; init; }

    /// <summary>Not earlier than this.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Earlier than this.</summary>
    public DateTimeOffset? Until { get; init; }
}
