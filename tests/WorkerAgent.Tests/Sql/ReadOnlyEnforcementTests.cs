using System.Diagnostics;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

/// <summary>The real database server must reject a read-only step that selects from a view with side effects.</summary>
[Collection(nameof(SqlStepFixture))]
[Trait("Tier", "Slow")]
public sealed class ReadOnlyEnforcementTests(SqlStepFixture sql)
{
    private const string CreateView = "CREATE SEQUENCE IF NOT EXISTS tickets; CREATE OR REPLACE VIEW next_ticket AS SELECT nextval('tickets')";

    [Theory]
    [InlineData("sql", "ADDRESS 'QUERY'")]
    [InlineData(null, "psql -XAt -d ADDRESS -c 'QUERY'")]
    [InlineData(null, "set -e; timeout 50 /usr/bin/psql -XAt -d ADDRESS --command=\"QUERY\"")]
    [InlineData(null, "true; psql -XAt -d ADDRESS -c \" \\\nQUERY\"")]
    [InlineData(null, "#!/bin/bash\ntrue; psql -XAt -d ADDRESS -c $'\\nQUERY -- comment'")]
    [InlineData(null, "psql -XAt -d ADDRESS -c 'select * from missing' -c 'QUERY'")]
    [InlineData(null, "psql -XAt1 -d ADDRESS -c 'QUERY' -c 'select 1'")]
    public async Task ReadOnlyStep_PostgresViewWrites_IsRejected(string? connector, string command)
    {
        await sql.ExecuteScalarAsync(CreateView);
        await AssertWriteIsRejectedAsync(query => CreateStep(connector, command, sql.PostgresUrl, query), "read-only transaction");
    }

    /// <summary>PostgreSQL allows NOTIFY in a read-only transaction, and delivers it only if the transaction commits.</summary>
    [Theory]
    [InlineData("sql", "ADDRESS 'QUERY'")]
    [InlineData(null, "psql -XAt -d ADDRESS -c 'QUERY'")]
    [InlineData(null, "psql -XAt -d ADDRESS -c 'QUERY' -c 'QUERY' -c 'show port'")]
    [InlineData(null, "psql -XAt --single-transaction -d ADDRESS -c 'QUERY' -c 'QUERY'")]
    public async Task ReadOnlyStep_ViewHasEffectThatPostgresAllows_IsRolledBack(string? connector, string command)
    {
        await sql.ExecuteScalarAsync("""
            CREATE OR REPLACE VIEW ring_read_only AS SELECT pg_notify('bell', 'read-only')::text;
            CREATE OR REPLACE VIEW ring_plain AS SELECT pg_notify('bell', 'plain')::text;
            """);
        await using var listener = new NpgsqlConnection(sql.OwnerConnectionString);
        await listener.OpenAsync();
        var received = new List<string>();
        listener.Notification += (_, notification) => received.Add(notification.Payload);
        await using (var listen = new NpgsqlCommand("LISTEN bell", listener))
            await listen.ExecuteNonQueryAsync();

        var read = await RunStepAsync(CreateStep(connector, command, sql.PostgresUrl, "select * from ring_read_only"), enforceReadOnly: true);
        await RunStepAsync(CreateStep(connector, command, sql.PostgresUrl, "select * from ring_plain"), enforceReadOnly: false);
        await listener.WaitAsync(SqlStepFixture.DefaultTimeout);

        read.Outcome.ShouldBe(StepOutcome.Succeeded, read.StderrTail);
        received.Distinct().ShouldBe(["plain"]);
    }

    [MariaDbTheory]
    [InlineData("sql", "ADDRESS 'QUERY'")]
    [InlineData(null, "set -e; mariadb --no-defaults -N -h 127.0.0.1 -P PORT -u app shop -e 'QUERY'")]
    [InlineData(null, "true; mariadb --no-defaults -N -h 127.0.0.1 -P PORT -u app shop -e \" \\\nQUERY -- comment\"")]
    [InlineData(null, "mariadb --no-defaults -N -h 127.0.0.1 -P PORT -u app shop -e 'select 1;' -e 'QUERY\\G'")]
    public async Task ReadOnlyStep_MariaDbViewWrites_IsRejected(string? connector, string command)
    {
        await sql.MariaDb.ExecuteScalarAsync("""
            CREATE OR REPLACE TABLE tickets (id int) ENGINE = MyISAM;
            CREATE OR REPLACE FUNCTION take_ticket() RETURNS int BEGIN INSERT INTO tickets VALUES (1); RETURN 1; END;
            CREATE OR REPLACE VIEW next_ticket AS SELECT take_ticket();
            """);
        await AssertWriteIsRejectedAsync(query => CreateStep(connector, command, sql.MariaDbUrl, query), "READ ONLY transaction");
        (await sql.MariaDb.ExecuteScalarAsync("SELECT count(*) FROM tickets")).ShouldBe("1", "only the unrestricted run writes");
    }

    /// <summary>The unrestricted run comes last, so it also shows that no setting remains on the pooled connection.</summary>
    [Theory]
    [InlineData("transaction", "sql", "ADDRESS 'QUERY'")]
    [InlineData("transaction", null, "psql -XAt -d ADDRESS -c 'QUERY'")]
    [InlineData("statement", null, "psql -XAt -d ADDRESS -c 'QUERY'")]
    [InlineData("statement", "sql", "ADDRESS 'QUERY'")]
    public async Task ReadOnlyStep_ThroughPgBouncer_RunsOnlyInTransaction(string poolMode, string? connector, string command)
    {
        TestPrograms.Require("pgbouncer");
        await sql.ExecuteScalarAsync(CreateView);
        using var bouncer = await PgBouncerProcess.StartAsync(sql.OwnerConnectionString, poolMode);
        using var proxy = new UnixSocketTcpProxy(bouncer.SocketPath);
        StepExecution CreateQueryStep(string query) => CreateStep(connector, command, sql.GetPostgresUrl(proxy), query);

        if (poolMode == "transaction")
        {
            await AssertWriteIsRejectedAsync(CreateQueryStep, "read-only transaction");
            return;
        }

        var result = await RunStepAsync(CreateQueryStep("select 42"), enforceReadOnly: true);
        result.Outcome.ShouldBe(connector is null ? StepOutcome.Failed : StepOutcome.NotRun, result.StderrTail);
        result.StderrTail.ShouldContain("transaction");
    }

    [SshHostsFact]
    public async Task ReadOnlyStep_ClientOnSshHost_CannotWrite()
    {
        TestPrograms.RequireInUsr("sqlite3");
        TestPrograms.Require("pgbouncer");
        var psql = TestPrograms.RequireInUsr("psql");
        await sql.ExecuteScalarAsync(CreateView);
        await using var hosts = await SshHostFixture.StartAsync(1);
        var (host, key, owner) =
            (hosts.All[0], await File.ReadAllBytesAsync(hosts.KeyFile), new NpgsqlConnectionStringBuilder(sql.OwnerConnectionString));
        // Any user can connect to the pooler's socket. A hard link makes the socket visible on the SSH host.
        using var bouncer = await PgBouncerProcess.StartAsync(sql.OwnerConnectionString, "session");
        using var link = Process.Start("ln", [bouncer.SocketPath, $"{host.Root}/var/backups/.s.PGSQL.5432"]);
        await link.WaitForExitAsync().WaitAsync(HostStepFactory.StepTimeout);
        StepExecution CreateHostStep(params string[] argv) =>
            HostStepFactory.CreateSshStep([HostStepFactory.CreatePlannedHost(host)], [.. argv], sql.Sandbox.CreateWorkFolder(), key);

        await AssertWriteIsRejectedAsync(
            query => CreateHostStep(psql, "-XAt", "-h", "/var/backups", "-U", owner.Username!, "-d", owner.Database!, "-c", query),
            "read-only transaction");
        (await RunStepAsync(CreateHostStep("sqlite3", "new.db", "select * from sqlite_master"), enforceReadOnly: true)).Outcome.ShouldBe(StepOutcome.Failed);
        File.Exists($"{host.Root}/home/deploy/new.db").ShouldBeFalse();
        (await RunStepAsync(CreateHostStep("sqlite3", "new.db", "select * from sqlite_master"), enforceReadOnly: false)).Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    private async Task AssertWriteIsRejectedAsync(Func<string, StepExecution> createStep, string expectedError)
    {
        var rejected = await RunStepAsync(createStep("select * from next_ticket"), enforceReadOnly: true);
        var read = await RunStepAsync(createStep("select 42"), enforceReadOnly: true);
        var unrestricted = await RunStepAsync(createStep("select * from next_ticket"), enforceReadOnly: false);

        rejected.Outcome.ShouldBe(StepOutcome.Failed, rejected.StderrTail);
        rejected.StderrTail.ShouldContain(expectedError);
        read.Outcome.ShouldBe(StepOutcome.Succeeded, read.StderrTail);
        read.StdoutTail.ShouldContain("42");
        read.StdoutTail.ShouldNotMatch("SET|BEGIN|ROLLBACK");
        read.StderrTail.ShouldNotMatch("WARNING|No query specified");
        unrestricted.Outcome.ShouldBe(StepOutcome.Succeeded, unrestricted.StderrTail);
    }

    private async Task<StepExecutionResult> RunStepAsync(StepExecution step, bool enforceReadOnly)
    {
        var planned = step.Planned! with { EnforceReadOnly = enforceReadOnly };
        var observer = new RecordingStepObserver();
        var restrictedStep = step with { Planned = planned, Command = ReadOnlyStepEnforcer.RestrictCommand(planned, step.Command) };
        var result = await sql.Sandbox.CreateExecutor(step.Hosts.IsEmpty ? "127.0.0.0/8" : "")
            .RunStepAsync(restrictedStep, observer, CancellationToken.None).WaitAsync(2 * SqlStepFixture.DefaultTimeout);
        return result with { StdoutTail = observer.GetText("stdout"), StderrTail = observer.GetText("stderr") + result.Detail };
    }

    private StepExecution CreateStep(string? connector, string template, string address, string query)
    {
        var port = new Uri(address).Port.ToString(CultureInfo.InvariantCulture);
        var text = template.Replace("ADDRESS", address, StringComparison.Ordinal).Replace("PORT", port, StringComparison.Ordinal)
            .Replace("QUERY", query, StringComparison.Ordinal);
        var command = AdHocRunbookBuilder.ParseCommandText(text) is ({ } arguments, _)
            ? new StepCommand { Argv = [.. arguments] }
            : new StepCommand { Argv = [text], Shell = true };
        return new StepExecution
        {
            Command = command,
            Planned = new PlannedStep
            {
                Number = 1,
                Name = "query",
                Phase = StepPhase.Main,
                Command = command,
                Connector = connector,
                SandboxProfile = "dev-flex",
                Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "", Revision = "" },
                Digest = "",
            },
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = sql.Sandbox.CreateWorkFolder(),
            Timeout = SqlStepFixture.DefaultTimeout,
            Network = [$"127.0.0.1:{port}"],
        };
    }
}
