namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

internal sealed class MySqlTimeouts(SqlSession session, Action<string> writeNote)
    : OwnTimeouts(session, ["innodb_lock_wait_timeout", "lock_wait_timeout", "wait_timeout"], "SESSION", writeNote)
{
    private bool _ownsTimeLimit = true;

    protected override string FormatQuery(string name) => $"SELECT CONCAT('{name} = ', @@{name})";

    protected override bool NamesTimeLimit(string sql) => sql.Contains("max_statement_time", StringComparison.OrdinalIgnoreCase)
        || sql.Contains("max_execution_time", StringComparison.OrdinalIgnoreCase);

    protected override async Task<string?> FindTimeLimitAsync(CancellationToken cancellationToken)
    {
        if (!_ownsTimeLimit)
            return null;
        var version = await Session.QueryAsync(new("SELECT VERSION()", []), cancellationToken);
        return version[0].Contains("MariaDB", StringComparison.OrdinalIgnoreCase) ? "max_statement_time" : "max_execution_time";
    }

    protected override void Release(string sql) => _ownsTimeLimit &= !NamesTimeLimit(sql);
}
