using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

internal sealed class PostgresCatalogReader(SqlSession session) : CatalogReader(session)
{
    private const string BeginSql = "BEGIN READ ONLY; SET LOCAL lock_timeout = '1s'; SET LOCAL statement_timeout = '5s'";

    /// <summary>The <c>SET search_path</c> statement that applies to the names in the lookups, or null.</summary>
    private string? _searchPath;

    internal override Task StartScriptAsync(CancellationToken cancellationToken)
    {
        _searchPath = null;
        return Task.CompletedTask;
    }

    internal override Task<bool> TryFollowAsync(string statement, SqlTerms terms, CancellationToken cancellationToken)
    {
        var setsPath = PostgresRowScript.SetsSearchPath(statement);
        if (setsPath)
            _searchPath = statement;
        return Task.FromResult(setsPath);
    }

    protected override Task BeginAsync(CancellationToken cancellationToken) => Session.ExecuteAsync($"{BeginSql}; {_searchPath}", cancellationToken);

    protected override Task EndAsync(CancellationToken cancellationToken) => Session.ExecuteAsync("ROLLBACK", cancellationToken);
}
