namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The queries that implement backslash commands on MySQL and MariaDB.</summary>
internal static class MySqlCatalogQueries
{
    public static string? Find(string command, SqlNamePattern pattern, bool isDetailed) => command switch
    {
        "d" when isDetailed => $"SHOW COLUMNS FROM {Quote(pattern)};\n{ListIndexes(MatchTable(pattern))}",
        // The subquery raises the server's error for an unknown table.
        "d" => "SELECT table_schema, column_name, data_type, is_nullable, column_default FROM information_schema.columns "
            + $"WHERE {MatchTable(pattern)} AND NOT EXISTS (SELECT 1 FROM {Quote(pattern)} WHERE 0) ORDER BY ordinal_position",
        "dt" => ListTables(pattern, "%", isDetailed ? ", engine, table_rows, data_length, index_length, data_free" : ""),
        "dv" => ListTables(pattern, "VIEW", ""),
        "ds" => ListTables(pattern, "SEQUENCE", ""),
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

    private static string MatchTable(SqlNamePattern pattern) =>
        $"table_schema = {(pattern.Schema is null ? "database()" : $"'{pattern.Schema}'")} AND table_name = '{pattern.Name}'";

    private static string ListTables(SqlNamePattern pattern, string type, string columns) =>
        $"SELECT table_schema, table_name, table_type{columns} FROM information_schema.tables "
        + $"WHERE table_type LIKE '{type}' AND {pattern.FormatCondition("table_schema", "table_name")} ORDER BY 1, 2";

    private static string ListIndexes(string condition) =>
        "SELECT table_schema, table_name, index_name, non_unique, group_concat(column_name ORDER BY seq_in_index) AS columns "
        + $"FROM information_schema.statistics WHERE {condition} GROUP BY 1, 2, 3, 4 ORDER BY 1, 2, 3";
}
