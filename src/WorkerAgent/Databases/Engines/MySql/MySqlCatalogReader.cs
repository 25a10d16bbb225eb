using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

internal sealed class MySqlCatalogReader(SqlSession session) : CatalogReader(session)
{
    internal override Task StartScriptAsync(CancellationToken cancellationToken) =>
        Session.ExecuteAsync("SET SESSION lock_wait_timeout = 1", cancellationToken);

    internal override async Task<bool> TryFollowAsync(string statement, SqlTerms terms, CancellationToken cancellationToken)
    {
        if (terms.Words is not ["use", _])
            return false;
        await TryQueryAsync(statement, 1, [], cancellationToken);
        return true;
    }
}
