using System.Text.RegularExpressions;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

/// <summary>Decides which PostgreSQL statements run as the database's owner role. The others need the write user's own rights.</summary>
public static partial class PostgresOwnership
{
    /// <summary>Returns the role as which one of a step's statements runs, or null for the write user.</summary>
    public static Func<SqlStatement, string?> CreateRoleSelector(PlannedDatabase database, ImmutableArray<SqlStatement> statements)
    {
        var role = database is { CanWrite: true, OwnerRole: not null } && !statements.Any(SwitchesRole) ? database.OwnerRole : null;
        return statement => role is not null && MayCreateObjects(statement.Text) ? role : null;
    }

    /// <summary>Returns the statement that switches to a role, or back to the login's own for null.</summary>
    /// <param name="scope"><c>LOCAL</c> or <c>SESSION</c>.</param>
    public static string FormatSwitch(string scope, string? role) =>
        role is null ? $"SET {scope} role TO DEFAULT" : $"SET {scope} ROLE \"{role.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    public static bool SwitchesRole(SqlStatement statement) => SqlStatementAnalyzer.ListWords(statement.Text, PostgresEngine.Instance)
        is ["set", "role" or "authorization", ..] or ["set", "local" or "session", "role" or "authorization", ..]
        or ["set", _, "session", "authorization", ..];

    /// <summary>Returns whether the statement evidently creates an object whose owner matters to other roles.</summary>
    public static bool CreatesObject(string sql) => SqlStatementAnalyzer.ListWords(sql, PostgresEngine.Instance) switch
    {
        ["create", .. var rest] => FindCreatedKind(rest) is "table" or "view" or "sequence" or "schema" or "function" or "procedure" or "type",
        ["select", .. var rest] => rest.Contains("into"),
        ["do", ..] => CreationRegex().IsMatch(sql),
        _ => false,
    };

    private static bool MayCreateObjects(string sql) => SqlStatementAnalyzer.ListWords(sql, PostgresEngine.Instance) switch
    {
        ["create", .. var rest] => FindCreatedKind(rest) is not ("role" or "user" or "group" or "database" or "tablespace" or "subscription"
            or "index" or "trigger" or "policy" or "rule"),
        ["alter", "default", var privileges, var next, ..] => privileges == "privileges" && next != "for",
        ["select", .. var rest] when rest.Contains("into") => true,
        ["select", ..] => !PostgresRowScript.IsCheckingQuery(sql) && !SqlStatementAnalyzer.HasAction(sql) && !AdministrationRegex().IsMatch(sql),
        ["do" or "call", ..] => CreationRegex().IsMatch(sql) || !AdministrationRegex().IsMatch(sql),
        _ => false,
    };

    private static string? FindCreatedKind(string[] words) =>
        Array.Find(words, word => word is not ("or" or "replace" or "unlogged" or "materialized" or "unique" or "constraint" or "foreign"));

    [GeneratedRegex(
        @"\bcreate\s+(or\s+replace\s+|unlogged\s+|materialized\s+)?(table|view|sequence|schema|function|procedure|type)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking, Timeout.Infinite)]
    private static partial Regex CreationRegex();

    [GeneratedRegex(
        @"\b((create|alter|drop)\s+(role|user)\b|pg_(terminate|cancel|reload|stat_reset|drop|create|wal|switch|log|rotate)\w*\s*\()",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking, Timeout.Infinite)]
    private static partial Regex AdministrationRegex();
}
