using Cavra.Actors.Credentials;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Credentials;

/// <summary>Stores credential leases in PostgreSQL.</summary>
internal sealed class CredentialLedger(DatabaseExecutor database) : ICredentialLedger
{
    private const int MaxAbandonedLeases = 100;
    private static readonly DateTime MaxTimestamp = DateTime.SpecifyKind(DateTime.MaxValue, DateTimeKind.Utc);
    private const string Columns = """
        lease_id, tenant_id, credential_id, credential_version, source, session_id, step_number, attempt, is_rollback, assignment_id, worker_id, state, detail, ttl_s,
        granted_at, leased_at, expires_at, renewals, renewed_at, ended_at, ended_by, vault_cluster, vault_lease_id, vault_accessor, vault_request_id
        """;

    private const string InsertSql = """
        INSERT INTO credential_leases (lease_id, tenant_id, credential_id, credential_version, source, session_id, step_number, attempt, is_rollback, assignment_id, worker_id,
            state, ttl_s, granted_at, leased_at, expires_at)
        VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15::timestamptz, $16)
        """;

    // Only the owning worker can update a lease, only while it is open, and never to an earlier state. A request ID that comes with
    // 'fetching' is ignored.
    private const string UpdateLeaseSql = $"""
        UPDATE credential_leases SET
            state = CASE $3 WHEN 'fetching' THEN state WHEN 'renewed' THEN state WHEN 'unproven' THEN state ELSE $3 END,
            detail = coalesce($5::text, detail),
            leased_at = CASE WHEN $3 = 'leased' THEN coalesce(leased_at, $4) ELSE leased_at END,
            ttl_s = CASE WHEN $3 IN ('leased', 'renewed') THEN $6 ELSE ttl_s END,
            expires_at = CASE WHEN $3 IN ('leased', 'renewed') THEN $4 + make_interval(secs => $6)
                WHEN $3 = 'fetching' THEN greatest(expires_at, $4 + make_interval(secs => $6)) ELSE expires_at END,
            renewals = renewals + CASE WHEN $3 = 'renewed' THEN 1 ELSE 0 END,
            renewed_at = CASE WHEN $3 = 'renewed' THEN $4 ELSE renewed_at END,
            ended_at = CASE WHEN $3 IN ('revoked', 'failed') THEN $4 ELSE ended_at END,
            ended_by = CASE WHEN $3 IN ('revoked', 'failed') THEN 'worker:' || $2 ELSE ended_by END,
            vault_cluster = coalesce($7::text, vault_cluster), vault_lease_id = coalesce($8::text, vault_lease_id),
            vault_accessor = coalesce($9::text, vault_accessor),
            vault_request_id = CASE WHEN $3 = 'fetching' THEN vault_request_id ELSE coalesce($10::text, vault_request_id) END
        WHERE lease_id = $1 AND worker_id = $2 AND state IN ('granted', 'leased')
        RETURNING {Columns}
        """;

    private const string CloseLeaseSql = $"""
        UPDATE credential_leases SET state = $2, ended_by = $3, detail = coalesce($4::text, detail), ended_at = $5
        WHERE lease_id = $1 AND state IN ('granted', 'leased') RETURNING {Columns}
        """;

    private const string SelectAbandonedSql = $"""
        SELECT {Columns} FROM credential_leases l WHERE state IN ('granted', 'leased') AND (
            (expires_at < $2 AND (vault_accessor IS NULL OR coalesce(renewed_at, leased_at, granted_at) < $2 - interval '5 minutes')) OR EXISTS (
            SELECT FROM agent_worker_assignments a WHERE a.assignment_id = l.assignment_id AND a.status IN ('released', 'failed') AND a.released_at < $1))
        ORDER BY expires_at LIMIT $3
        """;

    private const string SelectPageSql = $"""
        SELECT {Columns} FROM credential_leases
        WHERE tenant_id = $1 AND ($2::bigint IS NULL OR session_id = $2) AND (NOT $3 OR state IN ('granted', 'leased', 'expired', 'revocation_asked')) AND granted_at <= $4
            AND ($7::text IS NULL OR credential_id = $7)
        ORDER BY granted_at DESC, lease_id DESC OFFSET $5 LIMIT $6
        """;

    private const string SelectBySessionsSql =
        $"SELECT {Columns} FROM credential_leases WHERE tenant_id = $1 AND session_id = ANY ($2) ORDER BY session_id, granted_at DESC, lease_id DESC";

    public async Task<bool> TryGrantLeasesAsync(IReadOnlyList<CredentialLease> leases)
    {
        try
        {
            await database.ExecuteBatchAsync(
                CancellationToken.None,
                [
                    .. leases.Select(l =>
                        DatabaseExecutor.CreateCommand(
                            InsertSql,
                            l.LeaseId,
                            l.Tenant.Value,
                            l.CredentialId,
                            l.CredentialVersion,
                            WireNames<CredentialSource>.GetName(l.Source),
                            l.SessionId.Value,
                            l.StepNumber,
                            l.Attempt,
                            l.IsRollback,
                            l.AssignmentId.Value,
                            l.WorkerId.Value,
                            WireNames<LeaseState>.GetName(l.State),
                            l.TtlS,
                            l.GrantedAt.UtcDateTime,
                            l.LeasedAt?.UtcDateTime,
                            l.ExpiresAt.UtcDateTime
                        )
                    ),
                ]
            );
            return true;
        }
        catch (Exception e)
            when ((e as PostgresException ?? e.InnerException as PostgresException) is { SqlState: PostgresErrorCodes.UniqueViolation })
        {
            return false;
        }
    }

    public Task<CredentialLease?> ApplyLeaseUpdateAsync(WorkerId worker, LeaseNote update, DateTimeOffset now) =>
        UpdateLeaseOnceAsync(DatabaseExecutor.CreateCommand(
        UpdateLeaseSql, update.LeaseId, worker.Value, WireNames<LeaseChange>.GetName(update.News), now.UtcDateTime, update.Detail, update.TtlS,
        update.VaultCluster, update.VaultLeaseId, update.VaultAccessor, update.VaultRequestId));

    public Task<CredentialLease?> EndLeaseAsync(string leaseId, LeaseState state, string endedBy, string? detail, DateTimeOffset now)
        => UpdateLeaseOnceAsync(
            DatabaseExecutor.CreateCommand(CloseLeaseSql, leaseId, WireNames<LeaseState>.GetName(state), endedBy, detail, now.UtcDateTime));

    public Task<IReadOnlyList<CredentialLease>> FindAbandonedLeasesAsync(
        DateTimeOffset since, DateTimeOffset now, CancellationToken cancellationToken)
        => database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectAbandonedSql, since.UtcDateTime, now.UtcDateTime, MaxAbandonedLeases),
            DatabaseExecutor.CreateListReader(ReadLease), cancellationToken);

    public async Task<Page<CredentialLease>> ListLeasesAsync(
        TenantId tenant, LeaseFilter filter, int limit, string? cursor, CancellationToken cancellationToken)
    {
        // New rows are added only at the front, so offsets stay stable when counted from the newest row of the first page.
        var (before, skip) = ParseCursor(cursor);
        var command = DatabaseExecutor.CreateCommand(
            SelectPageSql, tenant.Value, filter.Session?.Value, filter.GapsOnly, before, skip, limit + 1, filter.CredentialId);
        var rows = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadLease), cancellationToken);
        var nextCursor =
            rows.Count > limit
                ? string.Create(
                    CultureInfo.InvariantCulture, $"{(before == MaxTimestamp ? rows[0].GrantedAt.UtcDateTime : before).Ticks}.{skip + limit}")
                : null;
        return new([.. rows.Take(limit)], nextCursor);
    }

    internal async Task<ILookup<SessionId, CredentialLease>> ListBySessionsAsync(
        TenantId tenant, long[] sessions, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(SelectBySessionsSql, tenant.Value, sessions);
        var leases = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadLease), cancellationToken);
        return leases.ToLookup(l => l.SessionId);
    }

    private static (DateTime Before, int Skip) ParseCursor(string? cursor)
    {
        if (cursor is null)
            return (MaxTimestamp, 0);
        return
            cursor.Split('.') is [var ticks, var skip]
            && long.TryParse(ticks, NumberStyles.None, CultureInfo.InvariantCulture, out var parsedTicks)
            && parsedTicks <= DateTime.MaxValue.Ticks
            && int.TryParse(skip, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? (new DateTime(parsedTicks, DateTimeKind.Utc), count)
            : throw new BadCursorException();
    }

    // Never retried: applying the same update twice would count a renewal twice.
    private async Task<CredentialLease?> UpdateLeaseOnceAsync(NpgsqlBatchCommand command) =>
        (await database.ExecuteOnceAsync(command, DatabaseExecutor.CreateListReader(ReadLease))).SingleOrDefault();

    private static CredentialLease ReadLease(NpgsqlDataReader reader) => new()
    {
        LeaseId = reader.GetString(0),
        Tenant = new(reader.GetString(1)),
        CredentialId = reader.GetString(2),
        CredentialVersion = reader.GetInt64(3),
        Source = WireNames<CredentialSource>.Parse(reader.GetString(4)),
        SessionId = new(reader.GetInt64(5)),
        StepNumber = reader.GetInt32(6),
        Attempt = reader.GetInt32(7),
        IsRollback = reader.GetBoolean(8),
        AssignmentId = new(reader.GetString(9)),
        WorkerId = new(reader.GetString(10)),
        State = WireNames<LeaseState>.Parse(reader.GetString(11)),
        Detail = reader.GetStringOrNull(12),
        TtlS = reader.GetInt32(13),
        GrantedAt = new(reader.GetDateTime(14)),
        LeasedAt = reader.GetTimestampOrNull(15),
        ExpiresAt = new(reader.GetDateTime(16)),
        Renewals = reader.GetInt32(17),
        RenewedAt = reader.GetTimestampOrNull(18),
        EndedAt = reader.GetTimestampOrNull(19),
        EndedBy = reader.GetStringOrNull(20),
        VaultCluster = reader.GetStringOrNull(21),
        VaultLeaseId = reader.GetStringOrNull(22),
        VaultAccessor = reader.GetStringOrNull(23),
        VaultRequestId = reader.GetStringOrNull(24),
    };
}
