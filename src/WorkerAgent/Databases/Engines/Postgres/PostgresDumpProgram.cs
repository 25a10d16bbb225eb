using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Dumps;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary><c>pg_dump</c>, which itself fails on a table or a row that its user cannot read.</summary>
internal sealed class PostgresDumpProgram : DumpProgram
{
    /// <summary>Selects each table or sequence whose data the user cannot dump: its heading in a dump, and the pattern that names it.</summary>
    private const string UnreadableSql = """
        SELECT format('-- Name: %s; Type: %s; Schema: %s;', relname, CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END, nspname),
            format('"%s"."%s"', replace(nspname, '"', '""'), replace(relname, '"', '""'))
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'S') AND relpersistence <> 't' AND nspname NOT IN ('pg_catalog', 'information_schema')
            AND (NOT pg_catalog.has_table_privilege(c.oid, 'SELECT') OR ($1 = 'exact' AND pg_catalog.row_security_active(c.oid)))
        LIMIT 10000
        """;

    private const int MaxTriedTables = 50;

    /// <summary>These options conflict with a plain dump of only the schema, or would make it wait.</summary>
    private static readonly string[] UntriedOptions =
    [
        "file", "format", "jobs", "compress", "verbose", "data-only", "section", "no-schema", "statistics", "statistics-only", "lock-wait-timeout",
        "serializable-deferrable",
    ];

    private static readonly string[] DataFilters = ["exclude-table-data", "exclude-table-data-and-children", "no-unlogged-table-data"];

    private static readonly DumpOption LockWait = new("lock-wait-timeout", "2000");

    internal override string PasswordVariable => "PGPASSWORD";

    internal override string Package => "postgresql-client";

    internal override IEnumerable<string> ListArguments(string path, DumpCommand dump, DumpConnection connection) =>
        dump.Options.Where(option => option.Name != "dbname").Select(option => option.ToArgument()).Append("--no-password");

    /// <summary>Unlike <c>--dbname</c>, <c>PGDATABASE</c> is never read as a connection string.</summary>
    internal override IEnumerable<KeyValuePair<string, string>> ListVariables(DumpConnection connection)
    {
        var options = connection.Options;
        yield return new("PGHOST", connection.Host);
        yield return new("PGPORT", connection.Port.ToString(CultureInfo.InvariantCulture));
        yield return new("PGDATABASE", connection.Database);
        yield return new("PGUSER", connection.User);
        yield return new("PGAPPNAME", options.ApplicationName);
        yield return new("PGCONNECT_TIMEOUT", options.ConnectTimeoutSeconds.ToString(CultureInfo.InvariantCulture));
        yield return new("PGGSSENCMODE", "disable");
        yield return new("PGSSLMODE", FormatTlsMode(options.Tls));
        if (connection.AuthorityFile is { } authorities)
            yield return new("PGSSLROOTCERT", authorities);
        if (options.RequiresChannelBinding is { } isRequired)
            yield return new("PGCHANNELBINDING", isRequired ? "require" : "disable");
        if (options.ServerOptions is { } settings)
            yield return new("PGOPTIONS", settings);
    }

    /// <summary>
    /// A dump of the schema checks the versions, the options and the rights on tables. Rights on sequences and row-level security matter only
    /// for data, so a second trial asks for the data that the user cannot read. It fails unless the command excludes that data.
    /// </summary>
    internal override async Task<DumpProblem?> TryAsync(DumpCommand dump, SqlSession session, DumpTrial runTrial, CancellationToken cancellationToken)
    {
        var rows = await session.QueryAsync(new(UnreadableSql, [dump.Has("enable-row-security") ? "visible" : "exact"]), cancellationToken);
        var unreadable = rows.Chunk(2).ToLookup(row => row[0], row => new DumpOption("table", row[1]), StringComparer.Ordinal);
        List<DumpOption> selected = [];
        var schemaOptions = dump.Options.Where(option => !UntriedOptions.Contains(option.Name));
        var problem = await runTrial(
            [.. schemaOptions, LockWait, new("schema-only", null)], line => selected.AddRange(unreadable[line.Split(" Owner: ")[0]]));
        if (problem is null && selected.Count > 0 && HasData(dump))
        {
            var filters = dump.Options.Where(option => DataFilters.Contains(option.Name));
            problem = await runTrial([.. filters, .. selected.Take(MaxTriedTables), LockWait, new("data-only", null)], _ => { });
        }

        return problem is null ? null : AddAdvice(problem);
    }

    private static bool HasData(DumpCommand dump)
    {
        if (dump.Has("schema-only") || dump.Has("no-data") || dump.Has("statistics-only"))
            return false;
        return !dump.Has("section") || dump.Options.Contains(new("section", "data"));
    }

    /// <summary>Returns null for a locked table, which the dump itself would wait for. The program reports no codes, only text.</summary>
    private static DumpProblem? AddAdvice(DumpProblem problem)
    {
        if (Mentions("statement timeout"))
            return null;
        if (Mentions("server version mismatch"))
            return problem with { Message = $"{problem.Message}. Install the server's version of pg_dump, or a newer one, on the workers" };
        if (Mentions("row-level security"))
            return problem with { Message = $"{problem.Message}. Give the read user BYPASSRLS, or add --enable-row-security to dump only its rows" };
        return problem with { NeedsRights = Mentions("permission denied") };

        bool Mentions(string text) => problem.Message.Contains(text, StringComparison.Ordinal);
    }

    private static string FormatTlsMode(TlsMode mode) => mode switch
    {
        TlsMode.Disable => "disable",
        TlsMode.Allow => "allow",
        TlsMode.Prefer => "prefer",
        TlsMode.Require => "require",
        TlsMode.VerifyCa => "verify-ca",
        _ => "verify-full",
    };
}
