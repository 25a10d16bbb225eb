using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Runbooks;

/// <summary>Stores immutable runbook versions.</summary>
internal sealed class RunbookStore(DatabaseExecutor database) : IRunbookStore
{
    private const string SelectVersionsSql = """
        SELECT v.runbook_id, v.version, v.digest, v.source, v.content_type, v.canonical, v.created_at, v.created_by, v.origin::text,
            v.allows_standard_profile, v.naming_file, v.follows_author,
            -- A source stores the same content again when its signature changes.
            (SELECT e.digest = v.digest FROM runbook_versions e
             WHERE e.tenant_id = v.tenant_id AND e.runbook_id = v.runbook_id AND e.version <= v.version AND (e.predates_v1 OR e.digest <> v.digest)
             ORDER BY e.version DESC LIMIT 1) IS TRUE
        FROM runbook_versions v
        """;

    private const string SelectNewestSql = $"""
        {SelectVersionsSql} JOIN runbooks r ON r.tenant_id = v.tenant_id AND r.runbook_id = v.runbook_id AND r.newest_version = v.version
        WHERE v.tenant_id = $1 ORDER BY v.runbook_id
        """;

    private const string SelectVersionSql = $"""
        {SelectVersionsSql} WHERE v.tenant_id = $1 AND v.runbook_id = $2 AND ($3::integer IS NULL OR v.version = $3) ORDER BY v.version DESC LIMIT 1
        """;

    // The runbook's row is the fence, which keeps version numbers consecutive.
    private const string InsertVersionSql = """
        INSERT INTO runbook_versions (
            tenant_id, runbook_id, version, digest, source, content_type, canonical, created_at, created_by, allows_standard_profile, naming_file,
            follows_author)
        SELECT h.tenant_id, h.runbook_id, $3, $4, $5, $6, $7::json, $8, $9, $11, $12::text, $13 FROM head h
        RETURNING 1
        """;

    private static string BuildVersionFenceSql(RunbookDocument document, string condition) => document.Version == 1
        ? $"""
          INSERT INTO runbooks (tenant_id, runbook_id, newest_version, folders) SELECT $1, $2, $3, $10 WHERE {condition}
          ON CONFLICT DO NOTHING RETURNING tenant_id, runbook_id
          """
        : $"""
          UPDATE runbooks SET newest_version = $3, folders = $10 WHERE tenant_id = $1 AND runbook_id = $2 AND newest_version = $3 - 1 AND {condition}
          RETURNING tenant_id, runbook_id
          """;

    // Returns no row unless every new version directly follows the stored one. The primary key rejects a version that is added
    // concurrently.
    private const string VersionsAreConsecutiveSql = """
        SELECT 1 WHERE NOT EXISTS (
            SELECT FROM unnest($2::text[], $3::int[]) AS g (id, version)
            LEFT JOIN runbooks r ON r.tenant_id = $1 AND r.runbook_id = g.id WHERE coalesce(r.newest_version, 0) <> g.version - 1
        )
        """;

    private const string ApplySyncCtes = """
        , given AS (
            SELECT * FROM unnest($2::text[], $3::int[], $4::text[], $5::text[], $6::text[], $7::text[], $8::text[], $9::text[], $15::boolean[],
                $16::boolean[]) AS g (id, version, digest, source, content_type, canonical, origin, folders, allows_standard_profile, follows_author)
            WHERE EXISTS (SELECT FROM won)
        ), head AS (
            INSERT INTO runbooks AS r (tenant_id, runbook_id, newest_version, folders)
            SELECT $1, g.id, g.version, ARRAY(SELECT json_array_elements_text(g.folders::json)) FROM given g
            ON CONFLICT (tenant_id, runbook_id) DO UPDATE SET newest_version = excluded.newest_version, folders = excluded.folders,
                retired_at = CASE WHEN r.runbook_id = ANY ($13) THEN NULL ELSE r.retired_at END,
                retired_by = CASE WHEN r.runbook_id = ANY ($13) THEN NULL ELSE r.retired_by END,
                retired_reason = CASE WHEN r.runbook_id = ANY ($13) THEN NULL ELSE r.retired_reason END
        ), added AS (
            INSERT INTO runbook_versions (
                tenant_id, runbook_id, version, digest, source, content_type, canonical, created_at, created_by, origin, allows_standard_profile,
                follows_author)
            SELECT $1, g.id, g.version, g.digest, g.source, g.content_type, g.canonical::json, $10, $11, g.origin::jsonb, g.allows_standard_profile,
                g.follows_author
            FROM given g
        ), gone AS (
            UPDATE runbooks SET retired_by = $11, retired_at = $10, retired_reason = $14
            WHERE tenant_id = $1 AND runbook_id = ANY ($12) AND EXISTS (SELECT FROM won)
        ), back AS (
            UPDATE runbooks SET retired_by = NULL, retired_at = NULL, retired_reason = NULL
            WHERE tenant_id = $1 AND runbook_id = ANY ($13) AND NOT runbook_id = ANY ($2) AND EXISTS (SELECT FROM won)
        )
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<IReadOnlyList<RunbookDocument>> ListLatestVersionsAsync(TenantId tenant)
        => await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectNewestSql, tenant.Value), DatabaseExecutor.CreateListReader(ReadDocument));

    public Task<IReadOnlyDictionary<string, RunbookRetirement>> ListRetirementsAsync(TenantId tenant) => database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(
            "SELECT runbook_id, retired_by, retired_at, retired_reason FROM runbooks WHERE tenant_id = $1 AND retired_at IS NOT NULL", tenant.Value),
        async (rows, token) =>
        {
            var retired = new Dictionary<string, RunbookRetirement>(StringComparer.Ordinal);
            while (await rows.ReadAsync(token))
                retired.Add(rows.GetString(0), new(rows.GetString(1), rows.GetTimestampOrNull(2)!.Value, rows.GetStringOrNull(3)));
            return (IReadOnlyDictionary<string, RunbookRetirement>)retired;
        });

    public ValueTask<AppendOutcome> SetRetirementAsync(TenantId tenant, string runbookId, RunbookRetirement? retirement, AuditEntry audit) =>
        _write.ExecuteWriteAsync(
            tenant.Value,
            """
            UPDATE runbooks SET retired_by = $3::text, retired_at = $4::timestamptz, retired_reason = $5::text WHERE tenant_id = $1 AND runbook_id = $2 RETURNING 1
            """,
            [tenant.Value, runbookId, retirement?.By, retirement?.At.UtcDateTime, retirement?.Reason],
            [audit]
        );

    public ValueTask<AppendOutcome> DeleteRunbookAsync(TenantId tenant, string runbookId, AuditEntry audit) => _write.ExecuteWriteAsync(
        tenant.Value, "SELECT 1 FROM (SELECT remove_unused_runbook($1, $2) AS removed) r WHERE removed", [tenant.Value, runbookId], [audit]);

    public Task<IReadOnlyList<string>> ListDependentsAsync(TenantId tenant, string runbookId) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                """
                SELECT 'schedule ' || name FROM schedules WHERE tenant_id = $1 AND schedule ->> 'runbook_id' = $2
                UNION ALL SELECT 'hook ' || name FROM hooks WHERE tenant_id = $1 AND jsonb_path_exists(hook, '$.**.runbook ? (@ == $id)', jsonb_build_object('id', $2))
                ORDER BY 1 LIMIT 100
                """,
                tenant.Value,
                runbookId
            ),
            DatabaseExecutor.CreateListReader(rows => rows.GetString(0))
        );

    public async Task<RunbookDocument?> LoadVersionAsync(TenantId tenant, string runbookId, int? version) =>
        (
            await database.QueryAsSystemAsync(
                DatabaseExecutor.CreateCommand(SelectVersionSql, tenant.Value, runbookId, new NpgsqlParameter<int?> { TypedValue = version }),
                DatabaseExecutor.CreateListReader(ReadDocument)
            )
        ).SingleOrDefault();

    public async ValueTask<AppendOutcome> AddVersionAsync(
        TenantId tenant, RunbookDocument document, AuditEntry audit, ProposalAcceptance? acceptance = null)
    {
        var auditRows = new AuditRowSet();
        auditRows.Add((0, audit));
        if (acceptance is not null) auditRows.Add((0, ProposalAcceptanceSqlBuilder.CreateAuditEntry(audit, document, acceptance)));
        var command = DatabaseExecutor.CreateCommand(
            "",
            tenant.Value,
            document.RunbookId,
            document.Version,
            document.Digest,
            document.Source,
            document.ContentType,
            document.CanonicalJson,
            document.CreatedAt.UtcDateTime,
            document.CreatedBy,
            RunbookLoader.GetFolderDigests(document.CanonicalJson).ToArray(),
            document.AllowsStandardProfile,
            document.NamingFile,
            document.FollowsAuthor
        );
        var nextParameter = command.Parameters.Count + 1;
        var (lockCte, acceptCte) = ProposalAcceptanceSqlBuilder.BuildAcceptanceCtes(acceptance, document, command.Parameters, ref nextParameter);
        command.CommandText = $"""
            WITH {lockCte} head AS ({BuildVersionFenceSql(document, lockCte is null ? "true" : "EXISTS (SELECT FROM open)")}), {acceptCte} added AS ({InsertVersionSql})
            INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, ip, trace_id, detail)
            SELECT $1, l.at, l.actor, l.action, l.object, l.outcome, l.ip, l.trace_id, l.detail
            FROM {auditRows.BuildUnnestSql("l", ref nextParameter)} WHERE EXISTS (SELECT FROM added)
            """;
        auditRows.AddParameters(command.Parameters);
        try
        {
            if (await database.ExecuteBatchAsync(CancellationToken.None, command) == 0) return AppendOutcome.Conflict;
            database.NotifyChanged(audit);
            return AppendOutcome.Committed;
        }
        catch (StoreUnavailableException)
        {
            return AppendOutcome.Unavailable;
        }
    }

    public ValueTask<AppendOutcome> ApplyChangesAsync(
        TenantId tenant, IReadOnlyList<RunbookDocument> added, ImmutableArray<string> retiredIds, RunbookRetirement retirement,
        ImmutableArray<string> restoredIds, IReadOnlyList<AuditEntry> audit)
    {
        T[] SelectColumn<T>(Func<RunbookDocument, T> column) => [.. added.Select(column)];
        return _write.ExecuteWriteAsync(
            tenant.Value,
            VersionsAreConsecutiveSql,
            [
                tenant.Value, SelectColumn(d => d.RunbookId), SelectColumn(d => d.Version), SelectColumn(d => d.Digest), SelectColumn(d => d.Source),
                SelectColumn(d => d.ContentType),
                SelectColumn(d => d.CanonicalJson), SelectColumn(d => JsonSerializer.Serialize(d.Origin, WireJson.Options)),
                SelectColumn(d => JsonSerializer.Serialize(RunbookLoader.GetFolderDigests(d.CanonicalJson), WireJson.Options)),
                retirement.At.UtcDateTime, retirement.By, retiredIds.ToArray(), restoredIds.ToArray(), retirement.Reason,
                SelectColumn(d => d.AllowsStandardProfile),
                SelectColumn(d => d.FollowsAuthor),
            ],
            audit,
            extraCtes: ApplySyncCtes);
    }

    private static RunbookDocument ReadDocument(NpgsqlDataReader row) => new(
        row.GetString(0), row.GetInt32(1), row.GetString(2), row.GetString(3), row.GetString(4), row.GetString(5), new(row.GetDateTime(6)),
        row.GetString(7))
    {
        Origin = row.GetStringOrNull(8) is { } origin ? JsonSerializer.Deserialize<RunbookOrigin>(origin, WireJson.Options) : null,
        AllowsStandardProfile = row.GetBoolean(9),
        NamingFile = row.GetStringOrNull(10),
        FollowsAuthor = row.GetBoolean(11),
        PredatesV1 = row.GetBoolean(12),
    };
}
