using Cavra.Actors.WorkerAgent.Databases.Rows;
using MySqlConnector;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql.Rows;

/// <summary>Finds the foreign keys that make a change to one table change others.</summary>
internal sealed class MySqlForeignKeyReader(MySqlRowConnection connection)
{
    private const string CascadesOnDelete = "delete_rule NOT IN ('RESTRICT', 'NO ACTION')";
    private const string CascadesOnUpdate = "update_rule NOT IN ('RESTRICT', 'NO ACTION')";

    // MariaDB shows a table's foreign keys only to users with more than SELECT on it.
    private const string GlobalPrivilegeSql = """
        SELECT 1 FROM information_schema.user_privileges
        WHERE REPLACE(grantee, '''', '') = CURRENT_USER() AND privilege_type IN ('REFERENCES', 'INSERT', 'UPDATE', 'DELETE')
        """;

    /// <summary>Returns the keys that the server shows, and whether it hides none.</summary>
    internal async Task<(List<MySqlCascade> Cascades, bool IsComplete)> ReadAsync(RowTable table)
    {
        if (!connection.IsMariaDb && await TryReadDictionaryAsync(table) is { } all)
            return (all, true);
        return (await ReadVisibleAsync(table), await connection.QueryTextAsync(GlobalPrivilegeSql) is not []);
    }

    /// <summary>Counts the tables that MariaDB opens because of the visible keys: each one that a chain of cascades reaches, once.</summary>
    internal async Task<int> CountReachedTablesAsync(MySqlTable table, bool isDelete)
    {
        var keys = await connection.QueryTextAsync($"""
            SELECT unique_constraint_schema, referenced_table_name, constraint_schema, table_name FROM information_schema.referential_constraints
            WHERE {(isDelete ? CascadesOnDelete : CascadesOnUpdate)}
            """);
        var children = keys.ToLookup(row => QuoteTable(row[0]!, row[1]!), row => QuoteTable(row[2]!, row[3]!), StringComparer.Ordinal);
        var pending = new Queue<string>(table.Cascades.Where(key => isDelete ? key.OnDelete : key.OnUpdate).Select(key => key.Child));
        var reached = new HashSet<string>(StringComparer.Ordinal);
        while (pending.TryDequeue(out var parent))
        {
            if (!reached.Add(parent))
                continue;
            foreach (var child in children[parent])
                pending.Enqueue(child);
        }

        return reached.Count;
    }

    private static string QuoteTable(string schema, string table) => $"{MySqlTable.Quote(schema)}.{MySqlTable.Quote(table)}";

    private static int FindColumn(RowTable table, string? name) =>
        Array.FindIndex(table.Columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>InnoDB's own list has the keys of every user's tables. Returns null if the server asks for the PROCESS privilege.</summary>
    private async Task<List<MySqlCascade>?> TryReadDictionaryAsync(RowTable table)
    {
        var (schema, name) = MySqlTable.ParseName(table.Name);
        try
        {
            // The type has two bits for CASCADE and SET NULL on a deletion, and then two for an update.
            var rows = await connection.QueryTextAsync($"""
                SELECT k.id, k.for_name, k.type & 3 > 0, k.type & 12 > 0, c.for_col_name, c.ref_col_name
                FROM information_schema.innodb_foreign k JOIN information_schema.innodb_foreign_cols c ON c.id = k.id
                WHERE k.ref_name = {MySqlValueCodec.FormatText($"{schema}/{name}")} AND k.type & 15 > 0 ORDER BY c.pos
                """);
            return [.. rows.GroupBy(row => row[0]!, StringComparer.Ordinal).Select(key => ToCascade([.. key]))];
        }
        catch (MySqlException error) when (SqlErrorReporter.IsMissingPrivilege(error) || error.ErrorCode == MySqlErrorCode.UnknownTable)
        {
            return null;
        }

        MySqlCascade ToCascade(List<string?[]> columns)
        {
            var key = columns[0];
            var child = key[1]!.Split('/', 2);
            int[] referenced = [.. columns.Select(row => FindColumn(table, row[5]))];
            return new(QuoteTable(child[0], child[1]), [.. columns.Select(row => row[4]!)], referenced, key[2] == "1", key[3] == "1");
        }
    }

    private async Task<List<MySqlCascade>> ReadVisibleAsync(RowTable table)
    {
        var (schema, name) = MySqlTable.ParseName(table.Name);
        var constraints = await connection.QueryTextAsync($"""
            SELECT constraint_schema, table_name, constraint_name, {CascadesOnDelete}, {CascadesOnUpdate}
            FROM information_schema.referential_constraints
            WHERE unique_constraint_schema = {MySqlValueCodec.FormatText(schema)} AND referenced_table_name = {MySqlValueCodec.FormatText(name)}
                AND ({CascadesOnDelete} OR {CascadesOnUpdate})
            """);
        var cascades = new List<MySqlCascade>();
        foreach (var row in constraints)
        {
            var columns = await connection.QueryTextAsync($"""
                SELECT column_name, referenced_column_name FROM information_schema.key_column_usage
                WHERE table_schema = {MySqlValueCodec.FormatText(row[0]!)} AND table_name = {MySqlValueCodec.FormatText(row[1]!)}
                    AND constraint_name = {MySqlValueCodec.FormatText(row[2]!)} AND referenced_column_name IS NOT NULL ORDER BY ordinal_position
                """);
            // A key whose columns are hidden counts as hidden.
            if (columns.Count == 0)
                continue;
            int[] referenced = [.. columns.Select(pair => FindColumn(table, pair[1]))];
            cascades.Add(new(QuoteTable(row[0]!, row[1]!), [.. columns.Select(pair => pair[0]!)], referenced, row[3] == "1", row[4] == "1"));
        }

        return cascades;
    }
}
