namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

/// <summary>The queries behind <c>\d NAME</c> on PostgreSQL: one for the columns, and one for what psql prints below them.</summary>
internal static class PostgresDescriptionQueries
{
    private const string DetailColumns = """
        , CASE attstorage WHEN 'p' THEN 'plain' WHEN 'm' THEN 'main' WHEN 'x' THEN 'extended' ELSE 'external' END AS storage,
            col_description(c.oid, attnum) AS description
        """;

    // A partition has copies of its ancestors' foreign keys, and a key to a partitioned table has a copy for each partition.
    private const string Definitions = """
        SELECT 1 AS part, 0 AS line, CASE WHEN indisprimary THEN 'primary key' WHEN indisvalid THEN 'index' ELSE 'invalid index' END AS kind,
            indexrelid::regclass::text AS name,
            concat_ws(' ', CASE WHEN contype = 'x' THEN pg_get_constraintdef(k.oid, true) ELSE pg_get_indexdef(indexrelid, 0, true) END,
                CASE WHEN contype <> 'x' AND condeferrable THEN concat('DEFERRABLE', CASE WHEN condeferred THEN ' INITIALLY DEFERRED' END) END,
                CASE WHEN indisclustered THEN 'CLUSTER' END, CASE WHEN indisreplident THEN 'REPLICA IDENTITY' END) AS definition
        FROM pg_index JOIN target ON id IN (indrelid, indexrelid)
            LEFT JOIN pg_constraint k ON conindid = indexrelid AND conrelid = indrelid AND contype IN ('p', 'u', 'x')
        UNION ALL SELECT 2, 0, 'check', conname, pg_get_constraintdef(oid, true) FROM pg_constraint JOIN target ON conrelid = id AND contype = 'c'
        UNION ALL SELECT 3, 0, 'foreign key', conname,
            concat(pg_get_constraintdef(oid, true), ', inherited from ' || nullif(conrelid, (SELECT id FROM target))::regclass::text)
        FROM pg_constraint JOIN family ON conrelid = id AND contype = 'f' AND conparentid = 0
        UNION ALL SELECT 4, 0, 'referenced by', conrelid::regclass::text,
            concat('CONSTRAINT ', quote_ident(conname), ' ', pg_get_constraintdef(oid, true))
        FROM pg_constraint JOIN family ON confrelid = id AND conparentid = 0
        UNION ALL SELECT 5, 0, CASE tgenabled WHEN 'D' THEN 'disabled trigger' WHEN 'R' THEN 'replica trigger' ELSE 'trigger' END, tgname,
            pg_get_triggerdef(oid, true)
        FROM pg_trigger JOIN target ON tgrelid = id AND (NOT tgisinternal OR tgconstraint = 0 OR tgenabled = 'D')
        UNION ALL SELECT 6, 0, 'row security', NULL, CASE WHEN relforcerowsecurity THEN 'forced' ELSE 'enabled' END FROM target WHERE relrowsecurity
        UNION ALL SELECT 7, 0, 'policy', policyname,
            concat_ws(' ', 'AS', permissive, 'FOR', cmd, 'TO', array_to_string(roles, ','),
                'USING (' || qual || ')', 'WITH CHECK (' || with_check || ')')
        FROM pg_policies JOIN target ON schemaname = nspname AND tablename = relname
        UNION ALL SELECT 8, 0, 'rule', rulename, pg_get_ruledef(oid, true) FROM pg_rewrite JOIN target ON ev_class = id AND rulename <> '_RETURN'
        UNION ALL SELECT 9, 0, 'statistics', stxname, pg_get_statisticsobjdef(oid) FROM pg_statistic_ext JOIN target ON stxrelid = id
        UNION ALL SELECT 10, 0, 'publication', pubname, NULL FROM pg_publication p, target
        WHERE relkind IN ('r', 'p') AND (puballtables OR p.oid IN (SELECT prpubid FROM pg_publication_rel WHERE prrelid = id))
        UNION ALL SELECT 11, inhseqno, CASE WHEN relispartition THEN 'partition of' ELSE 'inherits' END, inhparent::regclass::text,
            pg_get_expr(relpartbound, id)
        FROM pg_inherits JOIN target ON inhrelid = id
        UNION ALL SELECT 12, 0, 'partition key', NULL, pg_get_partkeydef(id) FROM target WHERE relkind = 'p'
        UNION ALL SELECT 13, 0, 'sequence', relname,
            concat_ws(' ', 'AS', format_type(seqtypid, NULL), 'START', seqstart, 'MINVALUE', seqmin, 'MAXVALUE', seqmax, 'INCREMENT', seqincrement,
                'CACHE', seqcache, CASE WHEN seqcycle THEN 'CYCLE' END)
        FROM pg_sequence JOIN target ON seqrelid = id
        """;

    private const string Summaries = """
        UNION ALL SELECT 14, 0, CASE relkind WHEN 'r' THEN 'child tables' ELSE 'partitions' END, NULL, count(*)::text
        FROM pg_inherits JOIN target ON inhparent = id GROUP BY relkind
        """;

    private const string Details = """
        UNION ALL SELECT 14, 0, CASE WHEN child.relispartition THEN 'partition' ELSE 'child table' END, inhrelid::regclass::text,
            pg_get_expr(child.relpartbound, inhrelid)
        FROM pg_inherits JOIN target ON inhparent = id JOIN pg_class child ON child.oid = inhrelid
        UNION ALL SELECT 15, 0, 'options', NULL, array_to_string(reloptions, ', ') FROM target WHERE reloptions IS NOT NULL
        UNION ALL SELECT 16, number, 'view definition', NULL, content
        FROM target, unnest(string_to_array(pg_get_viewdef(id, true), chr(10))) WITH ORDINALITY AS lines (content, number) WHERE relkind IN ('v', 'm')
        """;

    public static string Describe(SqlNamePattern pattern, bool isDetailed) => $"""
        SELECT nspname AS table_schema, attname AS column_name,
            concat(format_type(atttypid, atttypmod), ' COLLATE ' || quote_ident(collname)) AS data_type,
            CASE WHEN attnotnull THEN 'NO' ELSE 'YES' END AS is_nullable,
            CASE WHEN attidentity = 'a' THEN 'generated always as identity' WHEN attidentity = 'd' THEN 'generated by default as identity'
                WHEN attgenerated = '' THEN pg_get_expr(adbin, adrelid, true)
                ELSE concat('generated always as (', pg_get_expr(adbin, adrelid, true), ')', CASE WHEN attgenerated = 's' THEN ' stored' END)
            END AS column_default{(isDetailed ? DetailColumns : "")}
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid JOIN pg_type t ON t.oid = atttypid
            LEFT JOIN pg_attrdef ON adrelid = c.oid AND adnum = attnum
            LEFT JOIN pg_collation l ON l.oid = attcollation AND attcollation <> typcollation
        WHERE c.oid = {FindRelation(pattern)} AND attnum > 0 AND NOT attisdropped
        ORDER BY attnum;
        WITH RECURSIVE target AS (
            SELECT c.oid AS id, nspname, relname, relkind, relispartition, relpartbound, relrowsecurity, relforcerowsecurity, reloptions
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = {FindRelation(pattern)}),
        family AS (
            SELECT id FROM target
            UNION SELECT inhparent FROM pg_inherits JOIN family ON inhrelid = id JOIN pg_class c ON c.oid = id AND relispartition)
        SELECT kind, coalesce(name, '') AS name, coalesce(definition, '') AS definition FROM (
        {Definitions}
        {(isDetailed ? Details : Summaries)}
        ) parts ORDER BY part, line, kind DESC, name, definition
        """;

    /// <summary>Also finds a table outside the search path. The last alternative raises the server's error for an unknown name.</summary>
    private static string FindRelation(SqlNamePattern pattern) =>
        $"coalesce(to_regclass('{pattern.Text}')::oid, (SELECT min(oid) FROM pg_class WHERE relname = '{pattern.Text}'), "
        + $"(SELECT '{pattern.Text}'::text)::regclass::oid)";
}
