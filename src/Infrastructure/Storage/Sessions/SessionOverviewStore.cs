using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Stores the overviews of large sessions in <c>session_overviews</c>.</summary>
internal sealed class SessionOverviewStore(DatabaseExecutor database, SessionHistoryLoader histories) : ISessionOverviewStore
{
    private const string SelectSql = $"""
        SELECT {SessionHistoryLoader.StaticRowColumns},
            (SELECT content FROM session_overviews o WHERE o.session_id = $1 AND o.last_event_seq = s.last_event_seq AND o.build_id = $2)
        FROM execution_sessions s WHERE session_id = $1 AND {SessionHistoryLoader.HasEventsSql}
        """;

    // The row lock prevents an insert after retention has deleted the overview.
    private const string SaveSql = $"""
        INSERT INTO session_overviews AS o (session_id, last_event_seq, build_id, content)
        SELECT session_id, last_event_seq, $3, $4 FROM execution_sessions
        WHERE session_id = $1 AND last_event_seq = $2 AND {SessionHistoryLoader.HasEventsSql} FOR SHARE
        ON CONFLICT (session_id) DO UPDATE SET last_event_seq = excluded.last_event_seq, build_id = excluded.build_id, content = excluded.content
        WHERE (o.last_event_seq, o.build_id, o.content) <> (excluded.last_event_seq, excluded.build_id, excluded.content)
        """;

    public Task<SessionLookup?> FindSessionAsync(SessionId session, string buildId) => database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectSql, session.Value, buildId),
        async (reader, token) =>
        {
            if (!await reader.ReadAsync(token)) return null;
            var (tenant, row) = SessionHistoryLoader.ReadStaticRow(reader);
            return new SessionLookup(session, tenant, row, reader.GetValue(reader.FieldCount - 1) as byte[]);
        });

    public Task<SessionHistory> LoadHistoryAsync(SessionLookup lookup) => histories.LoadHistoryAsync(lookup.Session, lookup.Tenant, lookup.Static);

    public Task SaveOverviewAsync(SessionId session, long lastEventSeq, string buildId, byte[] content) =>
        database.ExecuteBatchAsync(CancellationToken.None, DatabaseExecutor.CreateCommand(SaveSql, session.Value, lastEventSeq, buildId, content));
}
