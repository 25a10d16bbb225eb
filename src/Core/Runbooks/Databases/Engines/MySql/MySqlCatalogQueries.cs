namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>The queries that implement backslash commands on MySQL and MariaDB.</summary>
internal static class MySqlCatalogQueries
{
    private const string SizeColumns = ", engine, table_rows, data_length, index_length, data_free";

    public static string? Find(string command, SqlNamePattern pattern, bool isDetailed) => command switch
    {
        "d" when pattern.HasWildcards => ListTables(pattern, "LIKE '%'", isDetailed ? SizeColumns : ""),
        "d" => $"{ListColumns(pattern, isDetailed)};\n{ListDefinitions(pattern, isDetailed)}",
        "dt" => ListTables(pattern, "NOT IN ('VIEW', 'SYSTEM VIEW', 'SEQUENCE')", isDetailed ? SizeColumns : ""),
        "dv" => ListTables(pattern, "= 'VIEW'", ""),
        "ds" => ListTables(pattern, "= 'SEQUENCE'", ""),
        "di" => ListIndexes(pattern.FormatCondition("table_schema", "index_name")),
        "df" => "SELECT routine_schema, routine_name, routine_type, dtd_identifier AS result FROM information_schema.routines "
            + $"WHERE {pattern.FormatCondition("routine_schema", "routine_name")} ORDER BY 1, 2",
        "l" or "dn" => "SELECT schema_name AS name, default_character_set_name AS encoding FROM information_schema.schemata "
            + $"WHERE {pattern.FormatCondition("schema_name")} ORDER BY 1",
        "du" => "SELECT grantee, group_concat(privilege_type) AS privileges FROM information_schema.user_privileges "
            + $"WHERE {pattern.FormatCondition("replace(substring_index(grantee, '@', 1), '''', '')")} GROUP BY 1 ORDER BY 1",
        "dp" => "SHOW GRANTS",
        "dx" => "SELECT plugin_name, plugin_version, plugin_status FROM information_schema.plugins "
            + $"WHERE {pattern.FormatCondition("plugin_name")} ORDER BY 1",
        "dconfig" => $"SHOW GLOBAL VARIABLES WHERE {pattern.FormatCondition("variable_name")}",
        "sf" when !pattern.HasWildcards => $"SHOW CREATE FUNCTION {Quote(pattern)}",
        "sv" when !pattern.HasWildcards => $"SHOW CREATE VIEW {Quote(pattern)}",
        _ => null,
    };

    private static string Quote(SqlNamePattern pattern) => pattern.Schema is null ? $"`{pattern.Name}`" : $"`{pattern.Schema}`.`{pattern.Name}`";

    private static string MatchTable(SqlNamePattern pattern, string schemaColumn = "table_schema", string nameColumn = "table_name") =>
        $"{schemaColumn} = {(pattern.Schema is null ? "database()" : $"'{pattern.Schema}'")} AND {nameColumn} = '{pattern.Name}'";

    /// <summary>The subquery raises the server's error for an unknown table.</summary>
    private static string ListColumns(SqlNamePattern pattern, bool isDetailed) =>
        "SELECT table_schema, column_name, data_type, is_nullable, column_default, column_type, "
        + $"concat_ws(' ', nullif(extra, ''), nullif(generation_expression, '')) AS extra{(isDetailed ? ", collation_name, column_comment" : "")} "
        + $"FROM information_schema.columns WHERE {MatchTable(pattern)} AND NOT EXISTS (SELECT 1 FROM {Quote(pattern)} WHERE 0) "
        + "ORDER BY ordinal_position";

    // Only MariaDB lists a check with its table, and repeats its name within a schema. The natural join fits both servers.
    private static string ListDefinitions(SqlNamePattern pattern, bool isDetailed) => $"""
        SELECT kind, name, definition FROM (
        SELECT 1 AS part, if(index_name = 'PRIMARY', 'primary key', if(non_unique = 0, 'unique index', 'index')) AS kind, index_name AS name,
            concat(index_type, ' (', group_concat(concat(coalesce(column_name, 'an expression'), coalesce(concat('(', sub_part, ')'), ''),
                if(collation = 'D', ' DESC', '')) ORDER BY seq_in_index SEPARATOR ', '), ')') AS definition
        FROM information_schema.statistics WHERE {MatchTable(pattern)} GROUP BY index_name, non_unique, index_type
        UNION ALL SELECT 2, 'check', constraint_name, concat('CHECK (', check_clause, ')')
        FROM information_schema.table_constraints NATURAL JOIN information_schema.check_constraints
        WHERE constraint_type = 'CHECK' AND {MatchTable(pattern)}
        UNION ALL {ListForeignKeys("3, 'foreign key', k.constraint_name", MatchTable(pattern, "k.table_schema", "k.table_name"))}
        UNION ALL {ListForeignKeys("4, 'referenced by', k.table_name", MatchTable(pattern, "k.referenced_table_schema", "k.referenced_table_name"))}
        UNION ALL SELECT 5, 'trigger', trigger_name, concat_ws(' ', action_timing, event_manipulation, 'FOR EACH ROW', action_statement)
        FROM information_schema.triggers WHERE {MatchTable(pattern, "event_object_schema", "event_object_table")}
        {(isDetailed ? $"UNION ALL SELECT 6, 'view definition', '', view_definition FROM information_schema.views WHERE {MatchTable(pattern)}" : "")}
        ) parts ORDER BY part, kind <> 'primary key', name
        """;

    private static string ListForeignKeys(string columns, string condition) => $"""
        SELECT {columns},
            concat('CONSTRAINT ', k.constraint_name, ' FOREIGN KEY (', group_concat(column_name ORDER BY ordinal_position SEPARATOR ', '),
                ') REFERENCES ', if(k.referenced_table_schema = k.table_schema, '', concat(k.referenced_table_schema, '.')), k.referenced_table_name,
                ' (', group_concat(referenced_column_name ORDER BY ordinal_position SEPARATOR ', '), ')',
                coalesce(concat(' ON DELETE ', min(delete_rule), ' ON UPDATE ', min(update_rule)), ''))
        FROM information_schema.key_column_usage k LEFT JOIN information_schema.referential_constraints r
            ON r.constraint_schema = k.constraint_schema AND r.constraint_name = k.constraint_name AND r.table_name = k.table_name
        WHERE k.referenced_table_name IS NOT NULL AND {condition}
        GROUP BY k.table_schema, k.table_name, k.constraint_name, k.referenced_table_schema, k.referenced_table_name
        """;

    private static string ListTables(SqlNamePattern pattern, string typeTest, string columns) =>
        $"SELECT table_schema, table_name, table_type{columns} FROM information_schema.tables "
        + $"WHERE table_type {typeTest} AND {pattern.FormatCondition("table_schema", "table_name")} ORDER BY 1, 2";

    private static string ListIndexes(string condition) =>
        "SELECT table_schema, table_name, index_name, non_unique, group_concat(column_name ORDER BY seq_in_index) AS columns "
        + $"FROM information_schema.statistics WHERE {condition} GROUP BY 1, 2, 3, 4 ORDER BY 1, 2, 3";
}
