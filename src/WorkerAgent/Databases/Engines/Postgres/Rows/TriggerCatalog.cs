using System.Text.RegularExpressions;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>Estimates from their source which tables triggers write to. This is only for writes that Cavra has not observed.</summary>
internal sealed class TriggerCatalog(List<(string Table, string Source)> triggers)
{
    // A trigger's source includes the functions that it calls.
    private const string SourcesSql = """
        WITH RECURSIVE used AS (
            SELECT coalesce(pg_partition_root(tgrelid)::oid, tgrelid) AS root, tgname, tgfoid AS id
            FROM pg_trigger WHERE NOT tgisinternal AND tgrelid = ANY ($1::regclass[])
            UNION
            SELECT root, tgname, called.oid FROM used JOIN pg_proc caller ON caller.oid = id
                JOIN pg_proc called ON called.oid >= 16384 AND strpos(lower(caller.prosrc), lower(called.proname) || '(') > 0)
        SELECT (pg_identify_object('pg_class'::regclass, root, 0)).identity, string_agg(prosrc, ' ' ORDER BY id)
        FROM used JOIN pg_proc p ON p.oid = id GROUP BY root, tgname
        """;

    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.NonBacktracking;

    internal static async Task<TriggerCatalog> ReadAsync(RowConnection connection, IEnumerable<TableChange> changes)
    {
        var names = changes.SelectMany(change => new[] { change.Table.Name, change.Table.Root });
        var rows = await connection.QueryAsync(SourcesSql, RowText.FormatArray(names));
        return new(rows.ConvertAll(row => (row[0]!, row[1]!)));
    }

    /// <summary>Returns whether another table's trigger inserts into the table.</summary>
    internal bool MayInsertInto(string table) => triggers.Exists(trigger => trigger.Table != table && MayInsert(trigger.Source, table));

    /// <summary>Returns whether another table's trigger writes to the table.</summary>
    internal bool MayWriteTo(string table) =>
        MayInsertInto(table) || triggers.Exists(trigger => trigger.Table != table && Writes(trigger.Source, table));

    /// <summary>Returns whether a trigger keeps a table in step with a log, like a balance with its ledger.</summary>
    internal bool MayComputeFrom(string table, string log) =>
        triggers.Exists(trigger => Writes(trigger.Source, table) && (trigger.Table == log || Writes(trigger.Source, log)));

    private static bool Writes(string source, string table) => IsMatch(source, $@"\b(into|update|delete\s+from)\s+{FormatPattern(table)}");

    private static bool IsMatch(string source, string pattern) => Regex.IsMatch(source, pattern, Options, Regex.InfiniteMatchTimeout);

    private static string FormatPattern(string table) => $@"(only\s+)?(\S+\.)?""?{Regex.Escape(RowTable.RemoveSchema(table))}[^\w.]";

    /// <summary>A trigger that builds the table's name could mean any table, except one that has the same trigger.</summary>
    private bool MayInsert(string source, string table) => IsMatch(source, $@"\binsert\s+into\s+{FormatPattern(table)}")
        || (IsMatch(source, @"\binsert\s+into\s+[\w.""]*(%|'\s*\|\|)") && !triggers.Contains((table, source)));
}
