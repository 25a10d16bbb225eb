using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Limits a step's settings to its own statements. Rows are compared and undone with the usual settings.</summary>
internal sealed class RowSettings(RowConnection writer)
{
    private const string SaveSql = "SELECT json_object_agg(name, setting) FROM pg_catalog.pg_settings WHERE context = 'user'";

    private const string RestoreSql = """
        SELECT pg_catalog.set_config(name, value, true)
        FROM pg_catalog.pg_settings JOIN pg_catalog.json_each_text($1) ON key = name WHERE setting <> value
        """;

    // A preview needs no approval, so it must not wait for locks or hold them longer than usual.
    private const string RestoreRaisedTimeoutsSql =
        RestoreSql + " AND CASE WHEN name LIKE '%timeout' THEN setting::int NOT BETWEEN 1 AND value::int END";

    private string? _saved;

    internal bool HasChanges => _saved is not null;

    internal async Task ApplyAsync(SqlStatement setting)
    {
        _saved ??= (await writer.QueryColumnAsync(SaveSql))[0];
        await writer.ExecuteAsync(setting.Text, setting.Values);
        await writer.ExecuteAsync(RestoreRaisedTimeoutsSql, [_saved]);
    }

    internal Task RestoreAsync() => _saved is null ? Task.CompletedTask : writer.ExecuteAsync(RestoreSql, [_saved]);
}
