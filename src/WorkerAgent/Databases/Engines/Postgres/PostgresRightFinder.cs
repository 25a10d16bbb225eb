using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <param name="DenialQuery">Returns a row if the user certainly lacks the right.</param>
internal sealed record PostgresRight(string Name, DatabaseOperation? Operation, SqlStatement DenialQuery);

/// <summary>Lists the rights that PostgreSQL checks only when a statement runs. The queries lock no table.</summary>
internal sealed class PostgresRightFinder(SqlTerms terms)
{
    private const string IsOwner = "pg_has_role(relowner, 'USAGE')";
    private const string OwnsSchema = "pg_has_role((SELECT nspowner FROM pg_namespace n WHERE n.oid = relnamespace), 'USAGE')";
    private const string OwnsDatabase = "pg_has_role((SELECT datdba FROM pg_database WHERE datname = current_database()), 'USAGE')";

    private const string CanMaintain = IsOwner + " OR CASE WHEN current_setting('server_version_num')::int < 170000 THEN false "
        + "ELSE has_table_privilege(coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = c.oid), c.oid), 'MAINTAIN') END";

    private const string Roles = "SELECT FROM pg_roles r WHERE pg_has_role(r.oid, 'USAGE')";

    // Cloud providers give their administrators' roles rights that the catalog does not show.
    private const string IsAdministrator = $"rolsuper OR EXISTS ({Roles} AND r.rolname ~ 'superuser$|^azure_pg_admin$')";

    private static readonly string[] Modifiers =
        ["if", "not", "exists", "only", "concurrently", "table", "full", "freeze", "verbose", "analyze", "analyse"];

    private readonly ImmutableArray<string> _words = terms.Words;

    internal IEnumerable<PostgresRight> ListRights() => _words switch
    {
        // ALL IN TABLESPACE, ONLY (name) and Unicode escapes are not plain names.
        _ when _words.Zip(_words.Skip(1)).Any(pair => pair is ("all", "in") or ("only", "(") or (['u'] or [.., '.', 'u'], "&")) => [],
        ["vacuum" or "analyze" or "analyse", ..] => ListVacuumRights(),
        ["cluster", ..] => RequireMaintenance(ListNames(1), CanMaintain),
        ["reindex", "table" or "index", ..] => RequireMaintenance(ListNames(2), CanMaintain),
        ["refresh", ..] => RequireMaintenance(ListNames(3), CanMaintain),
        ["alter", "table" or "index" or "view" or "sequence", ..] => RequireOwnership(ListNames(2).Take(1), IsOwner),
        ["drop", "table" or "index" or "view" or "sequence", ..] => RequireOwnership(ListNames(2), $"{IsOwner} OR {OwnsSchema}"),
        ["create", "index" or "unique", ..] => ListNames(_words.IndexOf("on") + 1).Take(1).SelectMany(ListIndexRights),
        ["create", "table" or "view" or "sequence" or "function" or "procedure" or "type", ..] => ListNames(2).Take(1).Select(RequireCreation),
        ["truncate", ..] => ListNames(1).Select(name =>
            RequireOnTable("TRUNCATE on", name, "has_table_privilege(c.oid, 'TRUNCATE')", DatabaseOperation.Schema)),
        ["insert", ..] => RequireOnRows(2, "INSERT", "has_any_column_privilege"),
        ["update", ..] => RequireOnRows(1, "UPDATE", "has_any_column_privilege"),
        ["delete", ..] => RequireOnRows(2, "DELETE", "has_table_privilege"),
        ["checkpoint", ..] => [RequireOfUser("the role pg_checkpoint", HasRole("pg_checkpoint"), DatabaseOperation.Maintenance)],
        ["alter", "system", _, not "all" and var name, ..] => [RequireParameter(name.Trim('"'))],
        ["create" or "drop", "role" or "user", not "mapping", ..] => [RequireOfUser("CREATEROLE", "rolcreaterole", DatabaseOperation.Users)],
        ["alter", "role" or "user", not ("mapping" or "current_user" or "current_role" or "session_user") and var name, ..] =>
            [RequireOfUser("CREATEROLE", "rolcreaterole OR lower(rolname) = $1", DatabaseOperation.Users, name.Trim('"'))],
        ["alter" or "drop", "database", ..] => ListNames(2).Take(1).Select(RequireDatabase),
        ["create", "database", ..] => [RequireOfUser("CREATEDB", "rolcreatedb", null)],
        ["select" or "with" or "call", ..] => Enumerable.Range(1, _words.Length - 1).Where(i => _words[i] == "(").SelectMany(ListCallRights),
        _ => [],
    };

    private static string HasRole(string role) => $"EXISTS ({Roles} AND r.rolname = '{role}')";

    private static PostgresRight RequireOfUser(string right, string condition, DatabaseOperation? operation, params ImmutableArray<string> values) =>
        new(right, operation, new($"SELECT 1 FROM pg_roles WHERE rolname = current_user AND NOT ({IsAdministrator} OR {condition})", values));

    // Before version 15, has_parameter_privilege does not exist, so the call must not be part of this query's own text.
    private static PostgresRight RequireParameter(string name) => RequireOfUser(
        $"ALTER SYSTEM on {name}",
        "CASE WHEN current_setting('server_version_num')::int < 150000 THEN false ELSE "
            + "query_to_xml(format('SELECT 1 WHERE has_parameter_privilege(%L, ''ALTER SYSTEM'')', $1::text), false, true, '')::text <> '' END",
        DatabaseOperation.Settings,
        name);

    private static PostgresRight RequireDatabase(string name) => RequireOfUser(
        $"ownership of {name}", "pg_has_role((SELECT datdba FROM pg_database WHERE datname = (parse_ident($1))[1]), 'USAGE')", null, name);

    private static PostgresRight RequireCreation(string name) => new($"CREATE on the schema of {name}", DatabaseOperation.Schema, new(
        "SELECT 1 FROM pg_namespace, parse_ident($1) parts "
            + "WHERE nspname = coalesce(parts[cardinality(parts) - 1], current_schema) AND NOT has_schema_privilege(oid, 'CREATE')",
        [name]));

    private static PostgresRight RequireExecution(string function)
    {
        DatabaseOperation? operation = function switch
        {
            "pg_reload_conf" or "pg_rotate_logfile" => DatabaseOperation.Settings,
            "pg_wal_replay_pause" or "pg_wal_replay_resume" or "pg_switch_wal" => DatabaseOperation.Replication,
            _ when function.StartsWith("pg_stat_", StringComparison.Ordinal) => DatabaseOperation.Maintenance,
            _ => null,
        };
        const string Sql = "SELECT 1 FROM pg_proc WHERE proname = $1 HAVING NOT bool_or(has_function_privilege(oid, 'EXECUTE'))";
        return new($"EXECUTE on {function}", operation, new(Sql, [function]));
    }

    private static IEnumerable<PostgresRight> ListSignalRights(string? argument)
    {
        var canSignal = HasRole("pg_signal_backend");
        if (!int.TryParse(argument, NumberStyles.None, CultureInfo.InvariantCulture, out var pid))
        {
            const string HasOwnSessions = "EXISTS (SELECT FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND pg_has_role(usesysid, 'USAGE'))";
            return [RequireOfUser("the role pg_signal_backend", $"{canSignal} OR {HasOwnSessions}", DatabaseOperation.Sessions)];
        }

        var owner = $"(SELECT usesysid FROM pg_stat_activity WHERE pid = {pid})";
        return
        [
            RequireOfUser($"a superuser, because session {pid} belongs to one", $"(SELECT NOT o.rolsuper FROM pg_roles o WHERE o.oid = {owner})", null),
            RequireOfUser("the role pg_signal_backend", $"{canSignal} OR pg_has_role({owner}, 'USAGE')", DatabaseOperation.Sessions),
        ];
    }

    private IEnumerable<PostgresRight> ListCallRights(int parenthesis)
    {
        var function = _words[parenthesis - 1].Split('.')[^1];
        var argument = _words.ElementAtOrDefault(parenthesis + 2) is "," or ")" ? _words[parenthesis + 1] : null;
        return function switch
        {
            "pg_terminate_backend" or "pg_cancel_backend" => ListSignalRights(argument),
            "pg_drop_replication_slot" or "pg_create_physical_replication_slot" or "pg_create_logical_replication_slot" =>
                [RequireOfUser("REPLICATION", $"rolreplication OR {HasRole("rds_replication")}", DatabaseOperation.Replication)],
            "setval" when argument is ['\'', .. var name, '\''] && !name.AsSpan().ContainsAny('"', '\'') && Ascii.IsValid(name) =>
                [RequireOnTable("UPDATE on", name, "has_table_privilege(c.oid, 'UPDATE')", DatabaseOperation.Maintenance)],
            _ => char.IsLetter(function.FirstOrDefault()) ? [RequireExecution(function)] : [],
        };
    }

    private IEnumerable<PostgresRight> ListVacuumRights()
    {
        if (ListNames(1).Any())
            return RequireMaintenance(ListNames(1), $"{CanMaintain} OR {OwnsDatabase}");
        var condition = $"{HasRole("pg_maintain")} OR NOT EXISTS ({PostgresMaintenanceChecker.UnownedTablesSql})";
        return [RequireOfUser("the right to maintain every table", condition, DatabaseOperation.Maintenance)];
    }

    private IEnumerable<PostgresRight> ListIndexRights(string table) => RequireOwnership([table], IsOwner)
        .Append(RequireOnTable("CREATE on the schema of", table, "has_schema_privilege(relnamespace, 'CREATE')", DatabaseOperation.Schema));

    private IEnumerable<PostgresRight> RequireMaintenance(IEnumerable<string> names, string condition) =>
        names.Select(name => RequireOnTable("the right to maintain", name, condition, DatabaseOperation.Maintenance));

    private IEnumerable<PostgresRight> RequireOwnership(IEnumerable<string> names, string condition) =>
        names.Select(name => RequireOnTable("ownership of", name, condition, DatabaseOperation.Schema));

    private IEnumerable<PostgresRight> RequireOnRows(int position, string privilege, string function) =>
        ListNames(position).Take(1).Select(name => RequireOnTable($"{privilege} on", name, $"{function}(c.oid, '{privilege}')", null));

    private PostgresRight RequireOnTable(string right, string name, string condition, DatabaseOperation? operation)
    {
        // The cast raises the server's own error for an unknown name.
        var table = _words is [_, _, "if", "exists", ..] or [_, _, _, "if", "exists", ..] ? "to_regclass($1)" : "$1::text::regclass";
        return RequireOfUser($"{right} {name}", $"(SELECT {condition} FROM pg_class c WHERE c.oid = {table})", operation, name);
    }

    private IEnumerable<string> ListNames(int start) => terms.ListNames(start, Modifiers);
}
