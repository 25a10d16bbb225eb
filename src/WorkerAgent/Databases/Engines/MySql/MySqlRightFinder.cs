using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <param name="Privileges">The user needs one of these. They differ between MariaDB, MySQL and their versions.</param>
internal sealed record MySqlRight(DatabaseOperation? Operation, params ImmutableArray<string> Privileges);

/// <summary>Knows the rights that MySQL and MariaDB check only when a statement runs.</summary>
internal static class MySqlRightFinder
{
    internal const string AllPrivileges = "ALL PRIVILEGES";

    private const string CreateUser = "CREATE USER";

    private static readonly string[] SchemaPrivileges =
        ["ALTER", "CREATE", "DROP", "INDEX", "INSERT", "EXECUTE", "CREATE ROUTINE", "TRIGGER", "EVENT", "LOCK TABLES"];

    /// <summary>Reads the output of <c>SHOW GRANTS</c>, which includes active roles. A privilege on any object counts for all.</summary>
    internal static HashSet<string> ReadPrivileges(IEnumerable<string> grants)
    {
        var privileges = new HashSet<string>(StringComparer.Ordinal);
        foreach (var grant in grants.Where(line => line.StartsWith("GRANT ", StringComparison.Ordinal)))
        {
            if (grant["GRANT ".Length..].Split(" ON ", 2) is not [var names, var target])
                continue;
            var isAllOfSchema = names == AllPrivileges && !target.StartsWith("*.*", StringComparison.Ordinal);
            privileges.UnionWith(isAllOfSchema ? SchemaPrivileges : names.Split(',').Select(name => name.Split('(')[0].Trim().Replace('_', ' ')));
            if (CanWriteAccounts(names, target))
                privileges.Add(CreateUser);
        }

        return privileges;
    }

    internal static MySqlRight? FindRight(ImmutableArray<string> words) => words switch
    {
        ["kill", ..] => new(DatabaseOperation.Sessions, "CONNECTION ADMIN", "SUPER"),
        ["alter" or "rename", "table", ..] => new(DatabaseOperation.Schema, "ALTER"),
        ["create", "table", ..] => new(DatabaseOperation.Schema, "CREATE"),
        ["create", "procedure" or "function", ..] when !words.Contains("soname") => new(DatabaseOperation.Schema, "CREATE ROUTINE"),
        ["create", "trigger", ..] => new(DatabaseOperation.Schema, "TRIGGER"),
        ["create" or "alter" or "drop", "event", ..] => new(DatabaseOperation.Schema, "EVENT"),
        ["lock", "table" or "tables", ..] => new(DatabaseOperation.Schema, "LOCK TABLES"),
        ["create" or "drop", "index", ..] or ["create", "unique" or "fulltext", "index", ..] => new(DatabaseOperation.Schema, "INDEX"),
        ["drop", "table" or "view" or "database", ..] or ["truncate", ..] => new(DatabaseOperation.Schema, "DROP"),
        ["analyze" or "optimize" or "repair", "table", ..] => new(DatabaseOperation.Maintenance, "INSERT"),
        ["flush", ..] or ["reset", "master" or "slave" or "replica", ..] => new(
            DatabaseOperation.Maintenance, "RELOAD", "FLUSH TABLES", "FLUSH STATUS", "FLUSH PRIVILEGES", "FLUSH USER RESOURCES", "FLUSH OPTIMIZER COSTS"),
        ["set", "global" or "persist", ..] => new(
            DatabaseOperation.Settings, "SUPER", "SYSTEM VARIABLES ADMIN", "CONNECTION ADMIN", "BINLOG ADMIN", "READ ONLY ADMIN",
            "REPLICATION SLAVE ADMIN", "REPLICATION MASTER ADMIN"),
        ["start" or "stop", "slave" or "replica" or "all", ..] or ["change", ..] =>
            new(DatabaseOperation.Replication, "REPLICATION SLAVE ADMIN", "SUPER"),
        ["purge", ..] => new(DatabaseOperation.Replication, "BINLOG ADMIN", "SUPER"),
        ["show", "slave" or "replica", "status", ..] =>
            new(DatabaseOperation.Monitoring, "SLAVE MONITOR", "REPLICATION CLIENT", "REPLICATION SLAVE ADMIN", "SUPER"),
        // Users can always change their own password.
        ["alter", "user", "user" or "current_user", ..] => null,
        ["create" or "alter" or "drop" or "rename", "user", ..] => new(DatabaseOperation.Users, CreateUser),
        ["call", ..] => new(null, "EXECUTE"),
        _ => null,
    };

    private static bool CanWriteAccounts(string names, string target) =>
        (target.StartsWith("*.*", StringComparison.Ordinal) || target.StartsWith("`mysql`.", StringComparison.Ordinal))
        && names.Split(", ").Any(name => name is "INSERT" or "UPDATE" or "DELETE" or AllPrivileges);
}
