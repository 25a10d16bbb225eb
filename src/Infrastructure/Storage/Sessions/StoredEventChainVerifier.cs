using System.Runtime.InteropServices;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Verifies a session's stored events against their hash chain and head hash.</summary>
public sealed class StoredEventChainVerifier
{
    private const string SelectHeadSql = """
        SELECT tenant_id, head_hash, last_event_seq, retention_stage IS NOT NULL FROM execution_sessions
        WHERE session_id = $1 AND coalesce(retention_stage, '') NOT IN ('removing_events', 'events_removed')
        """;
    private const string SelectEventsSql =
        $"SELECT {StoredEventRowMapper.Columns} FROM execution_events WHERE session_id = $1 AND event_id > $2 AND event_id <= $3 ORDER BY event_id LIMIT 1000";

    private readonly DatabaseExecutor _database;

    internal StoredEventChainVerifier(DatabaseExecutor database) => _database = database;

    /// <summary>
    /// Returns the first break in the chain, caused by an edited, deleted, inserted or reordered event. Returns null if the chain is
    /// intact, the session does not exist, or retention deleted its events.
    /// </summary>
    public async Task<ChainBreak?> FindChainBreakAsync(SessionId session)
    {
        var head = await _database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand(SelectHeadSql, session.Value), async (reader, token) =>
            await reader.ReadAsync(token)
                ? (
                    Tenant: new TenantId(reader.GetString(0)),
                    Hash: ImmutableCollectionsMarshal.AsImmutableArray(await reader.GetFieldValueAsync<byte[]>(1, token)),
                    Seq: reader.GetInt64(2),
                    IsArchived: reader.GetBoolean(3)
                )
                : default
        );
        if (head.Hash.IsDefault)
            return null;
        var events = new List<StoredEvent>();
        ImmutableArray<StoredEvent> page;
        // Read only up to the head that was loaded, ignoring events appended since.
        do
        {
            page = await _database.QueryAsSystemAsync(
                DatabaseExecutor.CreateCommand(SelectEventsSql, session.Value, events.Count > 0 ? events[^1].EventId : long.MinValue, head.Seq),
                (reader, token) => StoredEventRowMapper.ReadEventRangeAsync(reader, session, long.MinValue, long.MaxValue, token));
            events.AddRange(page);
        }
        while (page.Length > 0);
        return EventChain.FindFirstBreak(head.Tenant, session, events, head.Hash, head.IsArchived);
    }
}
