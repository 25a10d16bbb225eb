using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Dumps;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

/// <summary><c>mysqldump</c> of MySQL, or <c>mariadb-dump</c>, which is often installed under that name too.</summary>
internal sealed class MySqlDumpProgram : DumpProgram
{
    private const string UnsafeTablesSql = """
        SELECT table_name FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine
        WHERE table_schema = database() AND e.transactions = 'NO' ORDER BY 1 LIMIT 5
        """;

    /// <summary>MariaDB's program lacks these options, and writes neither.</summary>
    private static readonly string[] MySqlOptions = ["set-gtid-purged", "column-statistics", "skip-column-statistics"];

    internal override string PasswordVariable => "MYSQL_PWD";

    internal override string Package => "mariadb-client";

    /// <summary>By default, the program would lock the tables, which blocks writes and needs more than the right to read.</summary>
    internal override IEnumerable<string> ListArguments(string path, DumpCommand dump, DumpConnection connection)
    {
        var isMariaDb = File.Exists(Path.Combine(Path.GetDirectoryName(path)!, "mariadb-dump"));

        // With --force, the program would skip what it cannot read. An incomplete dump must fail.
        var options = dump.Options.Where(option => option.Name != "force" && !(isMariaDb && MySqlOptions.Contains(option.Name)))
            .Select(option => option.ToArgument());
        return
        [
            "--no-defaults", "--protocol=tcp", $"--host={connection.Host}", FormattableString.Invariant($"--port={connection.Port}"),
            $"--user={connection.User}", .. isMariaDb ? ListMariaDbDefaults(connection.Options.Tls) : ListMySqlDefaults(connection.Options.Tls),
            .. connection.AuthorityFile is { } file ? [$"--ssl-ca={file}"] : Array.Empty<string>(),
            .. options, "--single-transaction", "--", connection.Database, .. ListTables(dump),
        ];
    }

    internal override async Task<DumpProblem?> TryAsync(DumpCommand dump, SqlSession session, DumpTrial runTrial, CancellationToken cancellationToken)
    {
        var options = dump.Options.Where(option => option.Name is not ("result-file" or "verbose"));
        var problem = await runTrial([.. options, new("no-data", null)], _ => { });
        return problem is null ? null : problem with { NeedsRights = problem.Message.Contains(" denied ", StringComparison.Ordinal) };
    }

    /// <summary>The server hides tables, triggers and routines from a user without a right on them, and the program then reports success.</summary>
    internal override async Task<string?> FindOmissionAsync(DumpCommand dump, SqlSession session, CancellationToken cancellationToken)
    {
        var visibility = await MySqlVisibility.LoadAsync(session, cancellationToken);
        if (!ListTables(dump).Any() && !await visibility.SeesAllTablesAsync(schema: null, cancellationToken))
            return "the read user can read only some tables, so the dump could lack others. If it needs only those, name them";
        if (MySqlDumpRules.FindSwitch(dump, "triggers") != false && !visibility.Has("TRIGGER"))
            return "the read user cannot see triggers, so the dump would lack them. If it needs none, add --skip-triggers";
        if (MySqlDumpRules.FindSwitch(dump, "events") == true && !visibility.Has("EVENT"))
            return "the read user cannot see events";
        return MySqlDumpRules.FindSwitch(dump, "routines") == true && !visibility.SeesRoutines ? "the read user cannot see routines" : null;
    }

    internal override async Task<string?> FindWarningAsync(SqlSession session, CancellationToken cancellationToken) =>
        await session.QueryAsync(new(UnsafeTablesSql, []), cancellationToken) is [_, ..] tables
            ? $"Warning: tables without transactions can change while they are dumped, such as {string.Join(", ", tables)}."
            : null;

    private static IEnumerable<string> ListTables(DumpCommand dump) => dump.Has("databases") && !dump.Has("tables") ? [] : dump.Operands.Skip(1);

    /// <summary>This program requires TLS only if it checks the certificate and its name. The worker's own login enforces the mode.</summary>
    private static string[] ListMariaDbDefaults(TlsMode mode) => mode switch
    {
        TlsMode.Disable => ["--skip-ssl"],
        < TlsMode.VerifyCa => ["--ssl", "--skip-ssl-verify-server-cert"],
        _ => ["--ssl", "--ssl-verify-server-cert"],
    };

    /// <summary>To record the position for a replica, this program would lock all tables.</summary>
    private static string[] ListMySqlDefaults(TlsMode mode)
    {
        var name = mode switch
        {
            TlsMode.Disable => "DISABLED",
            TlsMode.Allow or TlsMode.Prefer => "PREFERRED",
            TlsMode.Require => "REQUIRED",
            TlsMode.VerifyCa => "VERIFY_CA",
            _ => "VERIFY_IDENTITY",
        };
        return [$"--ssl-mode={name}", "--set-gtid-purged=OFF"];
    }
}
