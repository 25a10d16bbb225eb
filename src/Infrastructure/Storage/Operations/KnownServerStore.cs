using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Stores the servers of a cluster. A container that has been silent for a day is forgotten.</summary>
public sealed class KnownServerStore
{
    private const string ReportSql = """
        INSERT INTO known_servers (name, role, address, settings, is_permanent) VALUES ($1, $2, $3, $4::jsonb, $5)
        ON CONFLICT (name) DO UPDATE SET role = $2, address = $3, settings = $4::jsonb, is_permanent = $5, seen_at = now()
        """;

    private const string ForgetSql = "DELETE FROM known_servers WHERE NOT is_permanent AND seen_at < now() - interval '1 day'";
    private const string ListSql = "SELECT name, role, address, settings::text, is_permanent, now() - seen_at FROM known_servers ORDER BY name";

    private readonly DatabaseExecutor _database;

    internal KnownServerStore(DatabaseExecutor database) => _database = database;

    public Task ReportAsync(KnownServer server, CancellationToken cancellationToken) => _database.ExecuteBatchAsync(
        cancellationToken,
        DatabaseExecutor.CreateCommand(
            ReportSql, server.Name, server.Role, server.Address, JsonSerializer.Serialize(server.Settings), server.IsPermanent),
        DatabaseExecutor.CreateCommand(ForgetSql));

    public Task RemoveAsync(string name, CancellationToken cancellationToken) =>
        _database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand("DELETE FROM known_servers WHERE name = $1", name));

    public Task<ImmutableArray<KnownServer>> ListAsync(CancellationToken cancellationToken) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(ListSql),
        DatabaseExecutor.CreateArrayReader(row => new KnownServer(
            row.GetString(0), row.GetString(1), row.GetString(2),
            JsonSerializer.Deserialize<ImmutableSortedDictionary<string, string>>(row.GetString(3))!, row.GetBoolean(4))
        { Silence = row.GetFieldValue<TimeSpan>(5) }),
        cancellationToken);

    /// <summary>Returns whether the database denies the WAL functions by which servers notice a failover.</summary>
    public Task<bool> IsTimelineHiddenAsync(CancellationToken cancellationToken) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT current_timeline() IS NOT DISTINCT FROM 0"),
        static async (reader, token) => await reader.ReadAsync(token) && reader.GetBoolean(0),
        cancellationToken);
}
