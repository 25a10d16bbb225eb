using Cavra.Actors.SystemTests.Databases;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>Runs psql, mysql and mariadb under <c>cavra wrap</c>. The real clients run the same calls in a copy of the database.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed partial class WrappedSqlTests(DatabaseInstallationFixture fixture) : IAsyncDisposable
{
    // Cavra's own lines, and an error's position in its statement, are not compared. Only MariaDB's client repeats a failed statement.
    private const string Functions = """
        export LC_ALL=C.UTF-8
        show() {
          echo "$1: exit $2"; cat -v out; [ ! -e saved ] || cat -v saved; rm -f saved
          sed '/^--------------$/,/^--------------$/d' err | grep -v '^cavra: \|^LINE \|^ *^$\|^$'; echo
        }

        """;

    private readonly WrappedProgram _program = new(fixture.Installation);

    public async ValueTask DisposeAsync()
    {
        _program.Dispose();
        await OpenInvestigations.CloseAllAsync(fixture.Installation);
    }

    [Fact]
    public async Task Script_ReadsExportsAndChangesRows_AndOneUndoReversesIt()
    {
        using var db = await CreateAsync(null, PostgresSchema);

        var result = await _program.RunScriptAsync($"""
            export PGPORT={db.Port}; umask 002
            psql -h {db.Name} -d {db.Name} -v id=2 -At <<<'SELECT name FROM people WHERE id = :id'
            psql -h 127.0.0.1 -d {db.Name} -c "\copy (SELECT id, name FROM people WHERE id < 3 ORDER BY id) TO 'o.csv' CSV"; cat o.csv
            stat -c %a o.csv
            psql postgresql://app@localhost/{db.Name} <<<'BEGIN; DELETE FROM people WHERE id > 1; COMMIT'
            psql -h {Path.GetDirectoryName(fixture.SocketPath)} -U postgres -Atc 'SELECT current_user'
            """);

        result.Lines.ShouldBe(["bob", "COPY 2", "1,ann", "2,bob", "664", "BEGIN", "DELETE 3", "COMMIT", "postgres"], result.Error);
        _program.Requests.Count.ShouldBe(2);
        (await _program.ListRunsAsync()).Count.ShouldBe(3);

        (await _program.RunCliAsync("run", "undo", "--all", _program.Ticket, "--watch", "--exit-status")).ExitCode.ShouldBe(0);

        (await db.AdministerAsync("SELECT count(*) FROM people")).ShouldBe("4");
        _program.Requests[1].ToJsonString().ShouldContain("DELETE FROM people");
        var seen = await _program.ReadAsViewerAsync();
        seen.ShouldMention("Undo run");
        seen.ShouldNotContain("DELETE FROM people");
        seen.ShouldNotContain("SELECT name");
    }

    [Fact]
    public async Task PipedSql_ReachesApprovers_ButNeitherViewersNorChannels()
    {
        using var db = await CreateAsync(null, PostgresSchema);

        var result = await _program.RunScriptAsync($"""
            export PGHOST={db.Name} PGDATABASE={db.Name}
            psql -v name=planted-value <<<"INSERT INTO people (id, name) VALUES (8, :'name')"
            cavra sql {db.Name} <<<"INSERT INTO people (id, name) VALUES (9, 'planted-row')"
            psql -c '\copy visits FROM stdin CSV' <<<1,planted-import
            PGOPTIONS='-c app.email=planted-setting' psql -Atc 'SELECT 1'
            psql <<<"SELECT 'planted-error'::int"
            """);

        _program.Requests.Count.ShouldBe(4, result.Error);
        foreach (var (request, text) in _program.Requests.Zip(["planted-value", "planted-row", "import stdin:", "planted-setting"]))
            request.ToJsonString().ShouldContain(text);
        (await _program.ReadAsViewerAsync()).ShouldNotContain("planted-");
        await fixture.Webhook.WaitForRequestAsync(sent => IsOwn(sent.Body) && sent.Body.Contains("session.failed", StringComparison.Ordinal));
        var notifications = string.Concat(fixture.Webhook.Requests.Select(sent => sent.Body).Where(IsOwn));
        notifications.ShouldContain("approval.requested");
        notifications.ShouldContain("A private script");
        notifications.ShouldNotContain("planted-");

        bool IsOwn(string body) => body.Contains(_program.Ticket, StringComparison.Ordinal);
    }

    [Fact]
    public async Task CatalogQuery_OfMariaDb_MatchesTheRealClientOrFails()
    {
        using var db = await CreateAsync(await fixture.GetMariaDbAsync(), MySqlSchema);
        var script = $"""
            for sql in 'SHOW DATABASES' 'SHOW TABLES' 'SELECT table_name FROM information_schema.tables' 'SHOW TRIGGERS' \
              'SELECT table_name FROM information_schema.tables WHERE table_schema = database()'; do
              mysql --no-defaults -h {db.Name} -Ne "$sql" 2>>errors || echo "exit $?"
            done
            """;
        var databases = (await db.AdministerAsync("SHOW DATABASES")).Split('\n');

        (await _program.RunScriptAsync(script)).Lines.ShouldBe([.. databases, "people", "exit 255", "exit 255", "people"]);

        await db.AdministerAsync($"REVOKE SHOW DATABASES ON *.* FROM {db.Name}r");
        var result = await _program.RunScriptAsync($"mysql --no-defaults -h {db.Name} -Ne 'SHOW DATABASES'");

        result.ExitCode.ShouldBe(255);
        result.Output.ShouldBeEmpty();
        result.Error.ShouldMention("cannot see all databases ... --for dumps");
    }

    [Fact]
    public async Task CatalogQuery_OfPostgres_FailsOnlyIfRowsAreHidden()
    {
        using var db = await CreateAsync(null, $"{PostgresSchema}; CREATE SCHEMA audit; CREATE TABLE audit.log (line text)");

        var result = await _program.RunScriptAsync($"""
            export PGHOST={db.Name} PGDATABASE={db.Name}
            psql -Atc "SELECT table_name FROM information_schema.tables WHERE table_schema = 'public' ORDER BY 1"
            psql -Atc "SELECT table_name FROM information_schema.tables WHERE table_schema NOT LIKE '%catalog'" || echo "exit $?"
            psql -Atc "SELECT tablename FROM pg_tables WHERE schemaname = 'audit'"
            """);

        result.Lines.ShouldBe(["people", "visits", "exit 255", "log"], result.Error);
        result.Error.ShouldMention("information_schema.tables ... pg_catalog");
    }

    [Fact]
    public async Task Calls_ThatCannotMatchTheRealClient_Fail()
    {
        using var db = await CreateAsync(null, PostgresSchema);
        (string Call, string Advice)[] calls =
        [
            ("psql -c 'BEGIN; DELETE FROM people; ROLLBACK'", "ROLLBACK"), ("psql -v AUTOCOMMIT=off <<<'DELETE FROM people'", "COMMIT"),
            ("PGOPTIONS='-c default_transaction_read_only=on' psql -c 'DELETE FROM people'", "read-only"),
            (@"psql <<<'DELETE FROM people; SELECT 1 AS n \gset'", "gset ... psql -v"), ("psql -H -c 'DELETE FROM people'", "--html"),
            ("psql -Atc 'SELECT generate_series(1, 10001)'", "output_not_intact"),
        ];

        var result = await _program.RunAgentAsync($"export PGHOST={db.Name} PGDATABASE={db.Name}\n"
            + string.Join('\n', calls.Select(call => $"said=$({call.Call} 2>&1 >/dev/null); echo $? \"${{said//$'\\n'/ }}\"")));

        foreach (var (line, call) in result.Lines.Zip(calls))
            line.ShouldMention($"255 cavra: ... {call.Advice}");
        result.Lines.Length.ShouldBe(calls.Length);
        (await _program.ListRunsAsync()).Count.ShouldBe(1);
    }

    [Fact]
    public async Task Psql_WithoutInputOrWithoutAServer_OpensTheShellOrExitsWith2()
    {
        Assert.SkipUnless(NightlyRun.IsActive, "a rare case; set CAVRA_NIGHTLY=1");
        using var db = await CreateAsync(null, PostgresSchema);
        using (var stopped = new UnixSocketTcpProxy(fixture.SocketPath))
            await fixture.AddDatabaseAsync($"{db.Name}-down", $"postgresql://127.0.0.1:{stopped.Port}/down", "prod", "--auto-approve-reads");

        var result = await _program.RunScriptAsync($$"""
            psql -h {{db.Name}}-down -c '\q'; echo "exit $?"
            TERM=dumb script -qec 'psql -h {{db.Name}}' /dev/null <<<$'SELECT 6001 * 7;\n\\q'; echo "exit $?"
            """);

        result.Output.ReplaceLineEndings(" ").ShouldMention("exit 2 ... 42007 ... exit 0");
    }

    [Fact]
    public async Task GeneratedPsqlCalls_KilledAndRepeated_MatchTheRealClient()
    {
        using var db = await CreateAsync(null, PostgresSchema);
        await fixture.QueryAsync($"CREATE DATABASE {db.Name}_plain TEMPLATE {db.Name}");
        var real = $$"""
            export PGHOST={{Path.GetDirectoryName(fixture.SocketPath)}} PGPORT={{db.Port}} PGUSER=postgres
            psql() { command psql -X -1 -v ON_ERROR_STOP=1 "$@"; }
            """;

        await CompareAsync(
            db, NightlyRun.IsActive ? [.. PsqlCalls, .. NightlyPsqlCalls] : PsqlCalls, PsqlFiles + "export PGDATABASE=$DB\n",
            real, $"export PGHOST=127.0.0.1 PGPORT={db.Port}",
            """psql -Atc 'TABLE people ORDER BY id; TABLE visits ORDER BY 1, 2' -c '\dt' | cut -d '|' -f 1-3""");
    }

    [Fact]
    public async Task GeneratedMySqlCalls_KilledAndRepeated_MatchTheRealClient()
    {
        var maria = await fixture.GetMariaDbAsync();
        using var db = await CreateAsync(maria, MySqlSchema);
        await db.AdministerAsync($"CREATE DATABASE {db.Name}_plain; USE {db.Name}_plain; {MySqlSchema}");
        var real = $"printf '[client]\\nsocket={maria.SocketPath}\\nuser={maria.User}\\n' >~/.my.cnf";

        await CompareAsync(
            db, NightlyRun.IsActive ? [.. MySqlCalls, .. NightlyMySqlCalls] : MySqlCalls, MySqlFiles,
            real, $"printf '[client]\\nport={db.Port}\\n' >~/.my.cnf; export MYSQL_HOST=127.0.0.1",
            "mariadb $DB -e 'SELECT * FROM people ORDER BY id; SHOW TABLES' -N");
    }

    private async Task<DbaDatabase> CreateAsync(MariaDbServer? maria, string schema)
    {
        var db = new DbaDatabase(fixture, maria);
        await db.CreateAsync(schema);
        await db.AdministerAsync(maria is null ? $"ALTER ROLE {db.Writer} SUPERUSER" : $"GRANT ALL ON {db.Name}.* TO {db.Writer}");
        if (maria is not null)
            await fixture.RunAsync("db", "edit", db.Name, "--allow-previews");
        return db;
    }

    /// <param name="real">Points the real client at the server.</param>
    /// <param name="wrapped">Points the drop-in at the same server.</param>
    private async Task CompareAsync(DbaDatabase db, string[] kinds, string files, string real, string wrapped, string readState)
    {
        var (calls, seed) = WrapTests.GenerateCalls(kinds);
        var start = WrapTests.ComparisonFunctions + Functions + files;
        var copy = db.Name + "_plain";

        var expected = await _program.RunUnwrappedAsync($"DB={copy}\n{start}{real}\n{string.Concat(calls.Select(call => $"call {call}\n"))}");
        var actual = await _program.RunAgentAsync($"DB={db.Name}\n{start}{wrapped}\n{string.Join('\n', WrapTests.GenerateAttempts(calls, seed))}");

        actual.Output.ShouldBe(expected.Output.Replace(copy, db.Name, StringComparison.Ordinal), $"seed {seed}");
        var state = await _program.RunUnwrappedAsync($"DB={db.Name}\n{start}{real}\n{readState}");
        state.Output.ShouldBe((await _program.RunUnwrappedAsync($"DB={copy}\n{start}{real}\n{readState}")).Output, $"seed {seed}");
        state.Output.ShouldContain("O'Hara");
    }
}
