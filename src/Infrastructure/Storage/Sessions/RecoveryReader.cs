using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Finds the sessions and approvals to reactivate after startup.</summary>
internal sealed class RecoveryReader(DatabaseExecutor database) : IRecoveryReader
{
    private const string SelectActiveSessionsSql = """
        SELECT session_id FROM execution_sessions
        WHERE live AND session_id > $1 AND ($3::timestamptz IS NULL OR deadline_at < $3) ORDER BY session_id LIMIT $2
        """;

    private const string SelectOpenApprovalsSql = """
        SELECT approval_id FROM approval_tasks WHERE undecided AND ($1::text IS NULL OR approval_id > $1) ORDER BY approval_id LIMIT $2
        """;

    private const string SelectAbandonedApprovalsSql = """
        SELECT approval_id FROM approval_tasks a
        WHERE undecided AND (SELECT state FROM execution_sessions s WHERE s.session_id = a.session_id) IS DISTINCT FROM 'waiting_for_approval'
        LIMIT $1
        """;

    public async Task<IReadOnlyList<SessionId>> ListActiveSessionsAsync(SessionId after, int limit, DateTimeOffset? dueBefore)
        => await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(
                SelectActiveSessionsSql, after.Value, limit, new NpgsqlParameter<DateTime?> { TypedValue = dueBefore?.UtcDateTime }),
            async (reader, token) =>
            {
                var sessions = new List<SessionId>();
                while (await reader.ReadAsync(token)) sessions.Add(new(reader.GetInt64(0)));
                return sessions;
            });

    public Task<IReadOnlyList<ApprovalId>> ListOpenApprovalsAsync(ApprovalId? after, int limit)
        => ListApprovalsAsync(DatabaseExecutor.CreateCommand(SelectOpenApprovalsSql, after?.Value, limit));

    public Task<IReadOnlyList<ApprovalId>> ListAbandonedApprovalsAsync(int limit)
        => ListApprovalsAsync(DatabaseExecutor.CreateCommand(SelectAbandonedApprovalsSql, limit));

    private Task<IReadOnlyList<ApprovalId>> ListApprovalsAsync(NpgsqlBatchCommand command)
        => database.QueryAsSystemAsync(command, DatabaseExecutor.CreateListReader(row => new ApprovalId(row.GetString(0))));
}
