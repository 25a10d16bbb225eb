using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Finds the tables that a statement locks without naming them, by following the catalog as the server does.</summary>
internal sealed class PostgresRelatedTableFinder(CatalogReader catalog)
{
    // Each query defines "related". The partitions of a table that is itself listed get no row of their own.
    private const string Selection = """
        SELECT (CASE WHEN pg_partition_root(id) IN (SELECT id FROM related r WHERE r.role = related.role)
                THEN pg_partition_root(id) ELSE id END)::regclass::text,
            array_agg(DISTINCT id)::text, role
        FROM related JOIN pg_catalog.pg_class c ON c.oid = id
        WHERE relkind IN ('r', 'p', 'm', 'v', 'f') AND id <> ALL ($1::oid[]) GROUP BY 1, 3 ORDER BY 1, 3
        """;

    // An object goes with what it depends on, and takes along the one that it is a part of, as a view's rule does. A foreign key has
    // triggers on both of its tables.
    private const string DropSql = $"""
        WITH RECURSIVE dropped (class, id, sub) AS (
            SELECT 'pg_class'::regclass::oid, to_regclass($3::text)::oid, 0 WHERE $2::text = 'relation'
            UNION SELECT 'pg_class'::regclass::oid, attrelid, attnum::int FROM pg_catalog.pg_attribute
            WHERE $2 = 'column' AND attrelid = ANY ($1::oid[]) AND attname = (parse_ident($3))[1]
            UNION SELECT 'pg_constraint'::regclass::oid, oid, 0 FROM pg_catalog.pg_constraint
            WHERE $2 = 'constraint' AND conrelid = ANY ($1::oid[]) AND conname = (parse_ident($3))[1]
            UNION SELECT next.* FROM dropped, LATERAL (
                SELECT classid, objid, objsubid FROM pg_catalog.pg_depend WHERE refclassid = class AND refobjid = id AND sub IN (0, refobjsubid)
                UNION ALL SELECT refclassid, refobjid, refobjsubid FROM pg_catalog.pg_depend
                WHERE classid = class AND objid = id AND objsubid = sub AND deptype = 'i' AND (refclassid, refobjid) <> (class, id)) next),
        related (id, role) AS (
            SELECT coalesce(indrelid, id), 'locked' FROM dropped LEFT JOIN pg_catalog.pg_index ON indexrelid = id WHERE class = 'pg_class'::regclass
            UNION SELECT conrelid, 'locked' FROM dropped JOIN pg_catalog.pg_constraint ON oid = id AND class = 'pg_constraint'::regclass
            UNION SELECT tgrelid, 'locked' FROM dropped JOIN pg_catalog.pg_trigger ON oid = id AND class = 'pg_trigger'::regclass
            UNION SELECT ev_class, 'locked' FROM dropped JOIN pg_catalog.pg_rewrite ON oid = id AND class = 'pg_rewrite'::regclass
            UNION SELECT polrelid, 'locked' FROM dropped JOIN pg_catalog.pg_policy ON oid = id AND class = 'pg_policy'::regclass
            UNION SELECT adrelid, 'locked' FROM dropped JOIN pg_catalog.pg_attrdef ON oid = id AND class = 'pg_attrdef'::regclass
            UNION SELECT unnest(ARRAY[partrelid, partdefid]), 'locked'
            FROM pg_catalog.pg_inherits JOIN pg_catalog.pg_partitioned_table ON partrelid = inhparent
            WHERE inhrelid = (SELECT to_regclass($3) WHERE $2 = 'relation'))
        {Selection}
        """;

    private const string TruncateSql = $"""
        WITH RECURSIVE related (id, role) AS (
            SELECT unnest($1::oid[]), 'emptied'
            UNION SELECT next.id, role FROM related, LATERAL (
                SELECT conrelid FROM pg_catalog.pg_constraint WHERE confrelid = related.id
                UNION ALL SELECT inhrelid FROM pg_catalog.pg_inherits JOIN pg_catalog.pg_partitioned_table ON partrelid = inhparent
                WHERE inhparent = related.id) next (id))
        {Selection}
        """;

    // The server drops the column's foreign keys, and adds them again.
    private const string TypeChangeSql = $"""
        WITH changed AS (SELECT attrelid, attnum FROM pg_catalog.pg_attribute WHERE attrelid = ANY ($1::oid[]) AND attname = (parse_ident($2))[1]),
        related (id, role) AS (
            SELECT confrelid, 'locked' FROM changed JOIN pg_catalog.pg_constraint ON conrelid = attrelid AND attnum = ANY (conkey)
            UNION SELECT conrelid, CASE WHEN convalidated THEN 'checked' ELSE 'locked' END
            FROM changed JOIN pg_catalog.pg_constraint ON confrelid = attrelid AND attnum = ANY (confkey))
        {Selection}
        """;

    // No row of the default partition may belong to the new one, which also gets its parent's foreign keys in both directions.
    private const string NewPartitionSql = $"""
        WITH RECURSIVE parent AS (SELECT partrelid, partdefid FROM pg_catalog.pg_partitioned_table WHERE partrelid = ANY ($1::oid[])),
        related (id, role) AS (
            SELECT partdefid, 'scanned' FROM parent
            UNION SELECT confrelid, 'linked' FROM parent JOIN pg_catalog.pg_constraint ON conrelid = partrelid
            UNION SELECT conrelid, 'linked' FROM parent JOIN pg_catalog.pg_constraint ON confrelid = partrelid AND conparentid = 0
            UNION SELECT inhrelid, role FROM related JOIN pg_catalog.pg_inherits ON inhparent = id AND role = 'scanned')
        {Selection}
        """;

    /// <summary>Returns the tables without their sizes, or null if they are unknown.</summary>
    /// <param name="written">A table as the statement names it.</param>
    /// <param name="table">The statement's effect on that table.</param>
    internal async Task<List<TableImpact>?> FindAsync(
        SchemaStatement statement, string written, TableImpact table, CancellationToken cancellationToken)
    {
        List<TableImpact> related = [];
        foreach (var (sql, values) in ListQueries(statement, written))
        {
            if (await catalog.TryQueryAsync(sql, 3, [table.Key, .. values], cancellationToken) is not { } rows)
                return null;
            related.AddRange(rows.Select(row =>
                new TableImpact(row[0], row[1], -1, -1, GetCost(row[2], table.Cost.Work)) { IsEmptiedByCascade = row[2] == "emptied" }));
        }

        return related;
    }

    private static SchemaCost GetCost(string role, TableWork work) => (role, work) switch
    {
        ("linked", _) => new(TableWork.None, BlockedAccess.Writes),
        ("scanned", _) or ("checked", TableWork.Rewrite) => new(TableWork.Scan, BlockedAccess.ReadsAndWrites),
        ("checked", TableWork.Unknown) => SchemaCost.Unknown,
        _ => new(TableWork.None, BlockedAccess.ReadsAndWrites),
    };

    private static IEnumerable<(string Sql, string[] Values)> ListQueries(SchemaStatement statement, string written)
    {
        if (statement.Words is ["drop", ..] and not [_, "index", "concurrently", ..])
            yield return (DropSql, ["relation", written]);
        if (statement.Words is ["truncate", .., "cascade"])
            yield return (TruncateSql, []);
        if (statement.PartitionedTable == written)
            yield return (NewPartitionSql, []);
        foreach (var action in statement.Actions.Where(action => action.Words.Length > 1))
        {
            var operand = action.From(1).Skip("column", "constraint", "if", "exists");
            if (action.Words[0] == "drop" && operand.Sources is [var name, ..])
                yield return (DropSql, [action.Words[1] == "constraint" ? "constraint" : "column", name]);
            if (action.Words[0] == "alter" && operand.Words is [_, "type", ..] or [_, "set", "data", "type", ..])
                yield return (TypeChangeSql, [operand.Sources[0]]);
        }
    }
}
