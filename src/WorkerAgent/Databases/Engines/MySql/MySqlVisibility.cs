using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary>Tells which objects a session's user can list. The server leaves out the others without an error.</summary>
internal sealed class MySqlVisibility(SqlSession session, List<string> grants)
{
    private const string MissingName = "cavra_no_such_object";

    private readonly HashSet<string> _privileges = MySqlRightFinder.ReadPrivileges(grants);

    internal bool SeesRoutines => Has("SHOW ROUTINE") || Has("SHOW CREATE ROUTINE") || grants.Exists(ReadsRoutineTable);

    internal static async Task<MySqlVisibility> LoadAsync(SqlSession session, CancellationToken cancellationToken) =>
        new(session, await session.QueryAsync(new("SHOW GRANTS", []), cancellationToken));

    internal bool Has(string privilege) => _privileges.Contains(privilege) || _privileges.Contains(MySqlRightFinder.AllPrivileges);

    internal Task<bool> SeesAllSchemasAsync(CancellationToken cancellationToken) => SeesAllTablesAsync(MissingName, cancellationToken);

    /// <summary>The server admits that a table does not exist only to a user who could read any table in its schema.</summary>
    /// <param name="schema">Null for the session's own.</param>
    internal async Task<bool> SeesAllTablesAsync(string? schema, CancellationToken cancellationToken)
    {
        var prefix = schema is null ? "" : $"`{schema.Replace("`", "``", StringComparison.Ordinal)}`.";
        try
        {
            await session.ExecuteAsync($"SELECT 1 FROM {prefix}{MissingName} LIMIT 0", cancellationToken);
            return true;
        }
        catch (MySqlException error) when (error.SqlState is ['4', '2', ..])
        {
            return error.ErrorCode is MySqlErrorCode.NoSuchTable or MySqlErrorCode.UnknownDatabase;
        }
    }

    private static bool ReadsRoutineTable(string grant) => grant.Split(" ON ", 2) is [var names, var target]
        && names.Contains("SELECT", StringComparison.Ordinal) && target.Split(' ')[0] is "*.*" or "`mysql`.*" or "`mysql`.`proc`";
}
