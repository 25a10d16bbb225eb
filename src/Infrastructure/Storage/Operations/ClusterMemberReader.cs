using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Lists the connected servers and the online workers, with their releases and data formats.</summary>
public sealed class ClusterMemberReader
{
    private const string SelectWorkersSql = """
        SELECT worker_id, registration ->> 'version', coalesce(registration ->> 'labels', '{}'), tenants
        FROM agent_workers WHERE registered AND state <> 'offline' ORDER BY worker_id
        """;

    private readonly DatabaseExecutor _database;

    internal ClusterMemberReader(DatabaseExecutor database) => _database = database;

    public async Task<ImmutableArray<FormatMember>> ListAsync(CancellationToken cancellationToken)
    {
        var servers = await _database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(ServerApplicationName.SelectAllSql),
            DatabaseExecutor.CreateArrayReader(row => ServerApplicationName.Parse(row.GetString(0))),
            cancellationToken);
        var workers = await _database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectWorkersSql),
            DatabaseExecutor.CreateArrayReader(row => new FormatMember(
                "worker", row.GetString(0), row.GetStringOrNull(1),
                WorkerFormat.Read(JsonSerializer.Deserialize<Dictionary<string, string>>(row.GetString(2))!))
            { Tenants = [.. ((string[])row.GetValue(3)).Select(tenant => new TenantId(tenant))] }),
            cancellationToken);
        return servers.AddRange(workers);
    }
}
