using System.Diagnostics;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Sql;

/// <summary>The real database server must reject a read-only step that selects from a view with side effects.</summary>
[Collection(nameof(SqlSteps))]
[Trait("Tier", "Slow")]
public sealed class ReadOnlyEnforcementTests(SqlSteps sql)
{
    private const string CreateView = "CREATE SEQUENCE IF NOT EXISTS tickets; CREATE OR REPLACE VIEW next_ticket AS SELECT nextval('tickets')";

    [Theory]
    [InlineData("sql", "ADDRESS 'QUERY'")]
    [InlineData(null, "psql -XAt -d ADDRESS -c 'QUERY'")]
    [InlineData(null, "set -e; timeout 50 /usr/bin/psql -XAt -d ADDRESS --command=\"QUERY\"")]
    public async Task PostgresViewThatWrites_IsRefused(string? connector, string command)
    {
        await sql.Ask(CreateView);
        await AssertWriteIsRefusedAsync(query => CreateStep(connector, command, sql.Postgres, query), "read-only transaction");
    }

    [MariaDbTheory]
    [InlineData("sql", "ADDRESS 'QUERY'")]
    [InlineData(null, "set -e; mariadb --no-defaults -N -h 127.0.0.1 -P PORT -u app shop -e 'QUERY'")]
    public async Task MariaDbViewThatWrites_IsRefused(string? connector, string command)
    {
        await sql.MariaDb.Ask("""
            CREATE OR REPLACE TABLE tickets (id int) ENGINE = MyISAM;
            CREATE OR REPLACE FUNCTION take_ticket() RETURNS int BEGIN INSERT INTO tickets VALUES (1); RETURN 1; END;
            CREATE OR REPLACE VIEW next_ticket AS SELECT take_ticket();
            """);
        await AssertWriteIsRefusedAsync(query => CreateStep(connector, command, sql.MariaDbAddress, query), "READ ONLY transaction");
        (await sql.MariaDb.Ask("SELECT count(*) FROM tickets")).ShouldBe("1", "only the unrestricted run writes");
    }

    /// <summary>The unrestricted run comes last, so it also shows that no setting remains on the pooled connection.</summary>
    [Theory]
    [InlineData("transaction", "sql", "ADDRESS 'QUERY'")]
    [InlineData("transaction", null, "psql -XAt -d ADDRESS -c 'QUERY'")]
    [InlineData("statement", null, "psql -XAt -d ADDRESS -c 'QUERY'")]
    [InlineData("statement", "sql", "ADDRESS 'QUERY'")]
    public async Task PgBouncer_StillConnects(string mode, string? connector, string command)
    {
        Assert.SkipUnless(File.Exists("/usr/sbin/pgbouncer"), "PgBouncer is not installed");
        await sql.Ask(CreateView);
        using var bouncer = await PgBouncer.StartAsync(sql.OwnerConnectionString, mode);
        using var door = new TcpDoor(bouncer.SocketPath);
        StepExecution Create(string query) => CreateStep(connector, command, sql.PostgresBy(door), query);

        if (mode == "transaction" || connector is null)
        {
            await AssertWriteIsRefusedAsync(Create, "read-only transaction");
            return;
        }

        var end = await RunAsync(Create("select 42"), enforce: true);
        end.Outcome.ShouldBe(StepOutcome.Succeeded, end.StderrTail);
        end.StderrTail.ShouldContain("read-only access is not enforced");
    }

    [SshHostsFact]
    public async Task ClientsOnAnSshHost_AreRestricted()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/sqlite3") && File.Exists("/usr/sbin/pgbouncer"), "sqlite3 or PgBouncer is not installed");
        await sql.Ask(CreateView);
        await using var hosts = await SshHosts.Start(1);
        var (host, key, owner) =
            (hosts.All[0], await File.ReadAllBytesAsync(hosts.KeyFile), new NpgsqlConnectionStringBuilder(sql.OwnerConnectionString));
        // Any user can connect to the pooler's socket. A hard link makes the socket visible on the SSH host.
        using var bouncer = await PgBouncer.StartAsync(sql.OwnerConnectionString, "session");
        using var link = Process.Start("ln", [bouncer.SocketPath, $"{host.Root}/var/backups/.s.PGSQL.5432"]);
        await link.WaitForExitAsync().WaitAsync(HostStep.Limit);
        StepExecution Create(params string[] argv) => HostStep.Of([HostStep.Planned(host)], [.. argv], sql.Sandbox.NewWorkFolder(), key);

        await AssertWriteIsRefusedAsync(
            query => Create("/usr/bin/psql", "-XAt", "-h", "/var/backups", "-U", owner.Username!, "-d", owner.Database!, "-c", query), "read-only transaction");
        (await RunAsync(Create("sqlite3", "new.db", "select * from sqlite_master"), enforce: true)).Outcome.ShouldBe(StepOutcome.Failed);
        File.Exists($"{host.Root}/home/deploy/new.db").ShouldBeFalse();
        (await RunAsync(Create("sqlite3", "new.db", "select * from sqlite_master"), enforce: false)).Outcome.ShouldBe(StepOutcome.Succeeded);
    }

    private async Task AssertWriteIsRefusedAsync(Func<string, StepExecution> createStep, string error)
    {
        var refused = await RunAsync(createStep("select * from next_ticket"), enforce: true);
        var read = await RunAsync(createStep("select 42"), enforce: true);
        var unrestricted = await RunAsync(createStep("select * from next_ticket"), enforce: false);

        refused.Outcome.ShouldBe(StepOutcome.Failed, refused.StderrTail);
        refused.StderrTail.ShouldContain(error);
        read.Outcome.ShouldBe(StepOutcome.Succeeded, read.StderrTail);
        read.StdoutTail.ShouldContain("42");
        read.StdoutTail.ShouldNotContain("SET");
        unrestricted.Outcome.ShouldBe(StepOutcome.Succeeded, unrestricted.StderrTail);
    }

    private async Task<StepExecutionResult> RunAsync(StepExecution step, bool enforce)
    {
        var planned = step.Planned! with { EnforceReadOnly = enforce };
        var observer = new RecordingObserver();
        var run = step with { Planned = planned, Command = ReadOnlyStepEnforcer.RestrictCommand(planned, step.Command) };
        var end = await sql.Sandbox.Executor(step.Hosts.IsEmpty ? "127.0.0.0/8" : "").RunStepAsync(run, observer, CancellationToken.None).WaitAsync(2 * SqlSteps.Long);
        return end with { StdoutTail = observer.Text("stdout"), StderrTail = observer.Text("stderr") + end.Detail };
    }

    private StepExecution CreateStep(string? connector, string template, string address, string query)
    {
        var port = new Uri(address).Port.ToString(CultureInfo.InvariantCulture);
        var text = template.Replace("ADDRESS", address, StringComparison.Ordinal).Replace("PORT", port, StringComparison.Ordinal)
            .Replace("QUERY", query, StringComparison.Ordinal);
        var command = AdHocRunbookBuilder.ParseCommandText(text) is ({ } words, _)
            ? new StepCommand { Argv = [.. words] }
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
            WorkFolder = sql.Sandbox.NewWorkFolder(),
            Timeout = SqlSteps.Long,
            Network = [$"127.0.0.1:{port}"],
        };
    }
}
