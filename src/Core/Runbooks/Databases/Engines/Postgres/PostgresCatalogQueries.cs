namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

/// <summary>The queries behind backslash commands on PostgreSQL.</summary>
internal static class PostgresCatalogQueries
{
    private const string Relations = "pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace";
    private const string Functions = "pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace";
    private const string SizeColumn = ", pg_size_pretty(pg_table_size(c.oid)) AS size";

    public static string? Find(string command, SqlNamePattern pattern, bool isDetailed) => command switch
    {
        "d" when pattern.HasWildcards => ListTables(pattern, "'r', 'p', 'v', 'm', 'S', 'f'", isDetailed),
        "d" => PostgresDescriptionQueries.Describe(pattern, isDetailed),
        "dt" => ListTables(pattern, "'r', 'p'", isDetailed),
        "di" => ListIndexes(pattern, isDetailed),
        "dv" => ListRelations(pattern, "'v'", ""),
        "dm" => ListRelations(pattern, "'m'", isDetailed ? SizeColumn : ""),
        "ds" => ListRelations(pattern, "'S'", ""),
        "dp" => ListRelations(pattern, "'r', 'p', 'v', 'm', 'S', 'f'", ", array_to_string(relacl, ', ') AS privileges"),
        "df" => "SELECT nspname AS schema, proname AS name, pg_get_function_result(p.oid) AS result, pg_get_function_arguments(p.oid) AS arguments "
            + $"FROM {Functions} WHERE {pattern.FormatCondition("nspname", "proname")} ORDER BY 1, 2, 4",
        "dn" => "SELECT nspname AS name, pg_get_userbyid(nspowner) AS owner FROM pg_namespace "
            + $"WHERE nspname !~ '^pg_' AND nspname <> 'information_schema' AND {pattern.FormatCondition("nspname")} ORDER BY 1",
        "du" => ListRoles(pattern),
        "dx" => "SELECT extname AS name, extversion AS version, extnamespace::regnamespace::text AS schema FROM pg_extension "
            + $"WHERE {pattern.FormatCondition("extname")} ORDER BY 1",
        "dconfig" => "SELECT name, current_setting(name) AS value FROM pg_settings "
            + $"WHERE {(pattern.Text.Length == 0 ? "source <> 'default'" : pattern.FormatCondition("lower(name)"))} ORDER BY 1",
        "l" => ListDatabases(pattern, isDetailed),
        "sf" when !pattern.HasWildcards => ListLines($"pg_get_functiondef('{pattern.Text}'::regproc)"),
        "sv" when !pattern.HasWildcards => ListLines($"pg_get_viewdef('{pattern.Text}'::regclass, true)"),
        _ => null,
    };

    private static string ListLines(string text) => $"SELECT unnest(string_to_array(rtrim({text}, chr(10)), chr(10))) AS definition";

    private static string ListTables(SqlNamePattern pattern, string kinds, bool isDetailed) => $"""
        SELECT nspname AS table_schema, relname AS table_name,
            CASE relkind WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW' WHEN 'S' THEN 'SEQUENCE' WHEN 'f' THEN 'FOREIGN'
                ELSE 'BASE TABLE' END AS table_type{(isDetailed ? ", pg_get_userbyid(relowner) AS owner" + SizeColumn : "")}
        FROM {Relations}
        WHERE relkind IN ({kinds}) AND relpersistence <> 't' AND {pattern.FormatCondition("nspname", "relname")} ORDER BY 1, 2
        """;

    private static string ListIndexes(SqlNamePattern pattern, bool isDetailed) => $"""
        SELECT nspname AS schema, relname AS name, indrelid::regclass::text AS table, indisvalid AS valid{(isDetailed ? SizeColumn : "")}
        FROM {Relations} JOIN pg_index ON indexrelid = c.oid
        WHERE {pattern.FormatCondition("nspname", "relname")} ORDER BY 1, 2
        """;

    private static string ListRelations(SqlNamePattern pattern, string kinds, string columns) => $"""
        SELECT nspname AS schema, relname AS name, pg_get_userbyid(relowner) AS owner{columns} FROM {Relations}
        WHERE relkind IN ({kinds}) AND {pattern.FormatCondition("nspname", "relname")} ORDER BY 1, 2
        """;

    private static string ListRoles(SqlNamePattern pattern) => $"""
        SELECT rolname AS name, rolcanlogin AS login, rolsuper AS superuser, rolcreaterole AS create_role, rolcreatedb AS create_db,
            rolreplication AS replication, rolbypassrls AS bypass_rls, rolconnlimit AS connection_limit,
            array_to_string(ARRAY(SELECT pg_get_userbyid(roleid) FROM pg_auth_members WHERE member = r.oid ORDER BY 1), ', ') AS member_of
        FROM pg_roles r WHERE rolname !~ '^pg_' AND {pattern.FormatCondition("rolname")} ORDER BY 1
        """;

    private static string ListDatabases(SqlNamePattern pattern, bool isDetailed)
    {
        var size = isDetailed ? ", CASE WHEN has_database_privilege(oid, 'CONNECT') THEN pg_size_pretty(pg_database_size(oid)) END AS size" : "";
        return $"SELECT datname AS name, pg_get_userbyid(datdba) AS owner, pg_encoding_to_char(encoding) AS encoding, datcollate AS collation{size} "
            + $"FROM pg_database WHERE {pattern.FormatCondition("datname")} ORDER BY 1";
    }
}
