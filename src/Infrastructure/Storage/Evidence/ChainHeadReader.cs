using System.Runtime.InteropServices;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Evidence;

/// <summary>
/// Reads the hash chain heads of sessions. The query by update time runs only once after startup, so it has no index; an index would
/// prevent in-page (HOT) updates of running sessions.
/// </summary>
internal sealed class ChainHeadReader(DatabaseExecutor database) : IChainHeadReader
{
    private const string SelectChangedSql = """
        SELECT session_id, last_event_seq, head_hash FROM execution_sessions WHERE session_id > $1 AND updated_at >= $2 ORDER BY session_id LIMIT $3
        """;

    public async Task<IReadOnlyList<ChainHead>> ListChangedSinceAsync(
        DateTimeOffset since, SessionId after, int limit, CancellationToken cancellationToken)
        => await database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectChangedSql, after.Value, since.UtcDateTime, limit),
            async (reader, token) =>
            {
                var heads = new List<ChainHead>();
                while (await reader.ReadAsync(token))
                    heads.Add(
                        new(
                            new(reader.GetInt64(0)),
                            reader.GetInt64(1),
                            ImmutableCollectionsMarshal.AsImmutableArray(await reader.GetFieldValueAsync<byte[]>(2, token))
                        )
                    );
                return heads;
            },
            cancellationToken);
}
