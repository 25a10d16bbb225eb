using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Records user actions and serves <c>GET /api/v1/audit</c>. If an audit write fails, the audited action must fail too.</summary>
public interface IAuditLog
{
    /// <summary>
    /// Writes an entry, which is durable when the task completes. Use this for actions that have no transaction of their own.
    /// </summary>
    Task WriteEntryAsync(AuditEntry entry, CancellationToken cancellationToken);

    /// <summary>Writes several entries in order. They are all durable when the task completes.</summary>
    async Task WriteEntriesAsync(IReadOnlyList<AuditEntry> entries, CancellationToken cancellationToken)
    {
        foreach (var entry in entries) await WriteEntryAsync(entry, cancellationToken);
    }

    /// <summary>Returns a page of the tenant's entries, newest first.</summary>
    Task<Page<AuditEntry>> ListEntriesAsync(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>An audit log entry. The outcome is <c>ok</c> or the error code of a refusal.</summary>
[GenerateSerializer, Alias("cavra.audit-entry"), Immutable]
public sealed record AuditEntry(
    DateTimeOffset At,
    string Actor,
    TenantId Tenant,
    string Action,
    string Object,
    string Outcome,
    string? Ip,
    string? TraceId,
    string? Detail = null
)
{
    /// <summary>The name that the actor had at the time, for display only (additive).</summary>
    [Id(420), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? ActorName { get; init; }

    /// <summary>For an entry about a run: its command or title, and its targets. Only lists have it (additive).</summary>
    [Id(720), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RunSummary { get; init; }
}
