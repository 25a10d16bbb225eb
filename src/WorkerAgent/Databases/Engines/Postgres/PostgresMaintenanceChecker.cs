using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Finds work that PostgreSQL has skipped or left unfinished without saying so in an error.</summary>
internal sealed class PostgresMaintenanceChecker(PostgresSession session, string statement)
{
    private const string InvalidIndexesSql = """
        SELECT DISTINCT i.oid::regclass::text
        FROM pg_index x JOIN pg_class i ON i.oid = x.indexrelid AND i.relkind = 'i'
            JOIN pg_class named ON named.oid IN (x.indexrelid, x.indrelid) JOIN pg_namespace n ON n.oid = named.relnamespace,
            string_to_array($1, chr(10)) names
        WHERE NOT x.indisvalid AND ($2::boolean OR i.relname = ANY (names))
            AND (n.nspname || '.' || named.relname = ANY (names) OR (named.relname = ANY (names) AND pg_table_is_visible(named.oid))
                OR (names[1] = 'reindex' AND i.relname ~ '_cc(new|old)[0-9]*$'))
        ORDER BY 1 LIMIT 20
        """;

    // Lower object IDs belong to system catalogs, some of which only a superuser can maintain.
    internal const string UnownedTablesSql = """
        SELECT 1 FROM pg_class c, pg_database d
        WHERE d.datname = current_database() AND c.oid >= 16384 AND c.relkind IN ('r', 'm', 'p') AND c.relpersistence <> 't'
            AND NOT pg_has_role(c.relowner, 'USAGE') AND NOT pg_has_role(d.datdba, 'USAGE')
        LIMIT 1
        """;

    private readonly string[] _words = SqlStatementAnalyzer.ListWords(statement, PostgresEngine.Instance);
    private readonly int _earlierSkips = session.SkippedTableCount;

    /// <summary>Whether the statement works in several transactions, and waits for older ones in between.</summary>
    internal bool IsConcurrent => _words is ["create" or "drop" or "reindex" or "alter", ..] && _words.Contains("concurrently");

    internal bool CreatesIndex => _words is ["create", "index", ..] or ["create", "unique", "index", ..];

    internal bool ChangesIndex => CreatesIndex || _words is ["reindex", ..] or ["drop", "index", ..];

    /// <summary>Returns the invalid indexes of the tables and indexes that the statement names.</summary>
    internal async Task<List<string>> ListInvalidIndexesAsync(CancellationToken cancellationToken) =>
        ChangesIndex ? await QueryInvalidIndexesAsync(includesUnnamed: true, cancellationToken) : [];

    /// <summary>Returns why a statement that succeeded has not done its work, or null.</summary>
    internal async Task<string?> FindSkippedWorkAsync(CancellationToken cancellationToken)
    {
        // IF NOT EXISTS accepts the remains of a failed build.
        var canSkipIndex = CreatesIndex && _words.Contains("exists");
        if (canSkipIndex && await QueryInvalidIndexesAsync(includesUnnamed: false, cancellationToken) is [_, ..] indexes)
            return DescribeInvalidIndexes(indexes);
        if (session.SkippedTableCount == _earlierSkips)
            return null;
        if (!NamesTables() && await session.QueryAsync(new(UnownedTablesSql, []), cancellationToken) is [])
            return null;
        return "the database skipped a table. The user must own the table or have the MAINTAIN privilege";
    }

    internal static string DescribeInvalidIndexes(IEnumerable<string> names) =>
        $"invalid index {string.Join(", ", names)} remains. Remove it with DROP INDEX CONCURRENTLY before you try again";

    private bool NamesTables()
    {
        var operands = _words is [_, "(", ..] ? _words.SkipWhile(word => word != ")") : _words;
        return operands.Skip(1).Any(word => word is not ("full" or "freeze" or "verbose" or "analyze" or "analyse" or ";"));
    }

    private Task<List<string>> QueryInvalidIndexesAsync(bool includesUnnamed, CancellationToken cancellationToken)
    {
        var names = string.Join('\n', SqlStatementAnalyzer.ListNames(statement, PostgresEngine.Instance));
        return session.QueryAsync(new(InvalidIndexesSql, [names, includesUnnamed.ToString()]), cancellationToken);
    }
}
