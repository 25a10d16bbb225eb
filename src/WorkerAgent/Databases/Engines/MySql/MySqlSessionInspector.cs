using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

internal sealed class MySqlSessionInspector(CatalogReader catalog) : SessionInspector(catalog)
{
    private const string TransactionSql =
        "SELECT timestampdiff(SECOND, trx_started, now()) FROM information_schema.innodb_trx WHERE trx_mysql_thread_id = ?";

    protected override string FindSql =>
        "SELECT user, command, time, concat(user, ' ', host) FROM information_schema.processlist WHERE id = ? AND id <> connection_id()";

    protected override string DescribeMissing(string id) => $"there is no session {id} that the write user can see";

    protected override async Task<string?> FindTransactionAgeAsync(string id, CancellationToken cancellationToken) =>
        await Catalog.TryQueryAsync(TransactionSql, 1, [id], cancellationToken) is [[var seconds], ..] ? seconds : null;
}
