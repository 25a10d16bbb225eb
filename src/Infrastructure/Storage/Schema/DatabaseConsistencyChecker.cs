using Npgsql;

namespace Cavra.Actors.Storage.Schema;

/// <summary>Detects a database that has lost its data, or that mixes two points in time after a restore over existing tables.</summary>
internal static class DatabaseConsistencyChecker
{
    // Before this migration, a run's position could be stored outside its row.
    private const int PositionInRowVersion = 141;

    /// <summary>
    /// Checks the newest run and up to 1,000 active ones, with one index lookup each. A single statement sees a single snapshot, so other
    /// servers can keep committing. Retention only removes events, so it cannot cause a failure.
    /// </summary>
    internal static async Task EnsureEventsMatchRunsAsync(
        NpgsqlConnection connection, IReadOnlyList<Migration> migrations, CancellationToken cancellationToken)
    {
        if (!migrations.Any(migration => migration.Version == PositionInRowVersion)) return;
        await using var command = new NpgsqlCommand("""
            SELECT session_id FROM (
                (SELECT session_id, last_event_seq FROM execution_sessions WHERE live ORDER BY session_id DESC LIMIT 1000)
                UNION ALL
                SELECT newest.id, coalesce((SELECT last_event_seq FROM execution_sessions WHERE session_id = newest.id), -1)
                FROM (SELECT max(session_id) AS id FROM execution_events) newest
            ) run
            WHERE (SELECT max(event_id) FROM execution_events e WHERE e.session_id = run.session_id) > run.last_event_seq LIMIT 1
            """, connection);
        if (await command.ExecuteScalarAsync(cancellationToken) is long run)
            throw CreateError(string.Create(CultureInfo.InvariantCulture, $"the events of run {run} are newer than its state"));
    }

    internal static async Task EnsureNotEmptyAsync(NpgsqlConnection connection, string usedDirectory, CancellationToken cancellationToken)
    {
        await using var command = new NpgsqlCommand("SELECT to_regclass('execution_sessions') IS NULL", connection);
        if (await command.ExecuteScalarAsync(cancellationToken) is true)
            throw new StorageStartException(
                "database_mismatch",
                $"The database {DatabaseLocationFormatter.FormatLocation(connection)} is empty, but this server has used another. Correct "
                    + $"CAVRA_DATABASE, or run `cavra restore FILE --replace`. To start a new installation, delete {usedDirectory} or its volume.");
    }

    internal static bool IsDuplicateObject(PostgresException error) => error.SqlState is PostgresErrorCodes.DuplicateTable
        or PostgresErrorCodes.DuplicateFunction or PostgresErrorCodes.DuplicateColumn or PostgresErrorCodes.DuplicateObject;

    internal static StorageStartException CreateError(string problem, Exception? cause = null) => new(
        "database_inconsistent",
        $"The database is inconsistent: {problem}. A backup was probably restored over existing tables. Restore it into an empty database, "
            + "with `cavra restore FILE --replace` or `pg_restore --single-transaction`.",
        cause);
}
