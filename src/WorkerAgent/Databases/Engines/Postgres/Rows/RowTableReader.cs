using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Reads table definitions from the catalog, once per transaction.</summary>
internal sealed class RowTableReader(RowConnection connection)
{
    private const string DescribeSql = """
        SELECT json_build_object(
            'name', (pg_identify_object(c.tableoid, c.oid, 0)).identity,
            'root', (pg_identify_object(c.tableoid, coalesce(pg_partition_root(c.oid), c.oid), 0)).identity,
            'pages', pg_relation_size(c.oid) / current_setting('block_size')::int,
            'has_row_security', row_security_active(c.oid),
            'can_delete', has_table_privilege(c.oid, 'DELETE'),
            'columns', ARRAY(
                SELECT json_build_object(
                    'name', attname,
                    'type', format_type(atttypid, atttypmod),
                    'is_time', (SELECT typcategory = 'D' FROM pg_type WHERE oid = atttypid),
                    'is_computed', attgenerated <> '',
                    'has_generator', attidentity <> ''
                        OR (SELECT pg_get_expr(adbin, adrelid) LIKE '%(%' FROM pg_attrdef WHERE adrelid = c.oid AND adnum = attnum) IS TRUE)
                FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum),
            'key', ARRAY(
                SELECT (SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = n) FROM unnest((
                    SELECT indkey[0:indnkeyatts - 1] FROM pg_index
                    WHERE indrelid = c.oid AND indisunique AND indisvalid AND indpred IS NULL AND indexprs IS NULL
                        AND (indisprimary OR (SELECT bool_and(attnotnull) FROM pg_attribute WHERE attrelid = c.oid AND attnum = ANY (indkey)))
                    ORDER BY indisprimary DESC, indexrelid LIMIT 1)) n),
            'foreign_keys', ARRAY(
                SELECT json_build_object(
                    'parent', (pg_identify_object(c.tableoid, confrelid, 0)).identity,
                    'columns', ARRAY(SELECT (SELECT attname FROM pg_attribute WHERE attrelid = conrelid AND attnum = n) FROM unnest(conkey) n),
                    'parent_columns',
                        ARRAY(SELECT (SELECT attname FROM pg_attribute WHERE attrelid = confrelid AND attnum = n) FROM unnest(confkey) n))
                FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f'))
        FROM pg_class c WHERE c.oid = $1::regclass
        """;

    private readonly Dictionary<string, RowTable> _tables = [];

    internal void Clear() => _tables.Clear();

    internal async Task<RowTable> ReadAsync(string name)
    {
        if (_tables.TryGetValue(name, out var known))
            return known;
        if (await connection.QueryColumnAsync(DescribeSql, name) is not [var json])
            throw new RowChangeException($"{name} was replaced during the change. Try again");
        var table = JsonSerializer.Deserialize(json, RowJsonContext.Default.RowTable)!;
        return _tables[name] = _tables[table.Name] = table;
    }
}
