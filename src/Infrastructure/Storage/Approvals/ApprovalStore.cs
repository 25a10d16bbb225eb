using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Approvals;

/// <summary>Stores approval tasks as versioned rows with optimistic concurrency.</summary>
internal sealed class ApprovalStore(DatabaseExecutor database) : IApprovalStore
{
    private const string InsertSql = """
        INSERT INTO approval_tasks (approval_id, tenant_id, session_id, ordinal, version, state, undecided, digest, escalated_from, requested_at,
            expires_at, resolved_at, task)
        VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9::text, $10, $11, $12::timestamptz, $13::json)
        ON CONFLICT DO NOTHING RETURNING 1
        """;

    private const string UpdateSql = """
        UPDATE approval_tasks SET version = $5, state = $6, undecided = $7, digest = $8, escalated_from = $9::text, requested_at = $10, expires_at = $11,
            resolved_at = $12::timestamptz, task = $13::json, ordinal = $4
        WHERE approval_id = $1 AND tenant_id = $2 AND session_id = $3 AND version = $5 - 1
        RETURNING 1
        """;

    private const string InsertGrantCte = """
        , granted AS (
            INSERT INTO grants (tenant_id, session_id, grant_id, holder, expires_at, item, runbook_id, is_for_one_run)
            SELECT $2, $3, $14, $15, $16, $17::json, $18::text, $19 FROM won
        )
        """;

    private readonly FencedWriter _write = new(database);

    public Task<Approval?> LoadApprovalAsync(ApprovalId id)
        => database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand("SELECT task FROM approval_tasks WHERE approval_id = $1", id.Value),
            async (reader, token)
            => await reader.ReadAsync(token) ? ApprovalJsonSerializer.ReadColumn(reader, 0) : null);

    public ValueTask<AppendOutcome> SaveApprovalAsync(Approval approval, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox)
    {
        var request = approval.Request;
        var grantValues = Grant.FromApproval(approval) is { } grant ? ToGrantValues(grant) : [];
        return _write.ExecuteWriteAsync(
            request.Tenant.Value, approval.Version == 1 ? InsertSql : UpdateSql,
            [
                request.ApprovalId.Value, request.Tenant.Value, request.Session.Value, ParseOrdinal(request.ApprovalId), approval.Version,
                WireNames<ApprovalState>.GetName(approval.State), approval.State.IsOpen(), request.Digest, request.EscalatedFrom?.Value,
                request.RequestedAt.UtcDateTime, request.ExpiresAt.UtcDateTime, approval.ResolvedAt?.UtcDateTime,
                ApprovalJsonSerializer.Serialize(approval), .. grantValues,
            ],
            audit, outbox, extraCtes: grantValues is [] ? "" : InsertGrantCte);
    }

    private static object?[] ToGrantValues(Grant grant) =>
    [
        grant.GrantId, grant.Scope.Holder, grant.ExpiresAt.UtcDateTime, JsonSerializer.Serialize(grant, WireJson.Options),
        grant.Scope.Runs?.RunbookId, grant.Scope.Kind == GrantKind.Window,
    ];

    // Approval IDs have the format `appr-SESSION-ORDINAL`.
    private static int ParseOrdinal(ApprovalId id)
        => int.TryParse(id.Value.AsSpan(id.Value.LastIndexOf('-') + 1), CultureInfo.InvariantCulture, out var ordinal) ? ordinal : 0;
}
