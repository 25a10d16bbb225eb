using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;

namespace Cavra.Actors.Storage.Sessions;

/// <inheritdoc/>
public sealed class ActiveRunReader(PostgresStorage storage) : IActiveRunReader
{
    private const string SelectSql = """
        SELECT tenant_id, session_id, requested_by,
            (SELECT e.payload ->> 'requested_by_owner' FROM execution_events e WHERE e.session_id = s.session_id AND e.event_id = 1)
        FROM execution_sessions s WHERE live AND idempotency_key IS DISTINCT FROM $1 ORDER BY session_id
        """;

    public Task<IReadOnlyList<ActiveRun>> ListAsync(CancellationToken cancellationToken) => storage.Database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectSql, SampleMarks.IdempotencyKey),
        DatabaseExecutor.CreateListReader(
            row => new ActiveRun(new(row.GetString(0)), new(row.GetInt64(1)), row.GetString(2), row.GetStringOrNull(3))),
        cancellationToken);
}
