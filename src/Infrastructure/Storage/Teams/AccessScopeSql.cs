using Cavra.Actors.Access;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Teams;

/// <summary>Builds the SQL that stores access scopes and filters runs by them.</summary>
internal static class AccessScopeSql
{
    // The order prevents deadlocks between transactions that add the same scopes.
    private const string InsertSql = """
        INSERT INTO access_scopes (tenant_id, scope_id, runbooks, targets, private_to, has_private_output)
        SELECT * FROM unnest($1::text[], $2::bigint[], $3::text[], $4::text[], $5::text[], $6::boolean[]) ORDER BY 1, 2 ON CONFLICT DO NOTHING
        """;

    internal static NpgsqlBatchCommand CreateInsertCommand(IReadOnlyList<(string Tenant, AccessScope Scope)> rows) => DatabaseExecutor.CreateCommand(
        InsertSql,
        rows.Select(row => row.Tenant).ToArray(),
        rows.Select(row => row.Scope.ComputeId()).ToArray(),
        rows.Select(row => string.Join('\n', row.Scope.Runbooks)).ToArray(),
        rows.Select(row => string.Join('\n', row.Scope.Targets)).ToArray(),
        rows.Select(row => row.Scope.PrivateTo).ToArray(),
        rows.Select(row => row.Scope.HasPrivateOutput).ToArray());

    internal static AccessScope ReadScope(NpgsqlDataReader row, int column) =>
        new(SplitLines(row.GetString(column)), SplitLines(row.GetString(column + 1)))
        {
            PrivateTo = row.GetStringOrNull(column + 2),
            HasPrivateOutput = row.GetBoolean(column + 3),
        };

    /// <summary>
    /// Builds the condition for the parameter of <see cref="CreateParameter"/>. In this form, PostgreSQL hashes the IDs once and keeps the order
    /// of the index that it scans.
    /// </summary>
    internal static string BuildCondition(string parameter, string scopeId = "scope_id") =>
        $"({parameter}::bigint[] IS NULL OR {scopeId} IN (SELECT unnest({parameter}::bigint[])))";

    internal static NpgsqlParameter CreateParameter(IReadOnlyList<long>? visibleScopes) =>
        new NpgsqlParameter<long[]?> { TypedValue = visibleScopes?.ToArray() };

    private static ImmutableArray<string> SplitLines(string text) => [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries)];
}
