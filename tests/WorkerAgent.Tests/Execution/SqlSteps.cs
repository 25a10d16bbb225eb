using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Runs <c>connector: sql</c> steps in real sandboxes against a real PostgreSQL and a real MariaDB.</summary>
public sealed class SqlSteps : IAsyncLifetime
{
    internal static readonly TimeSpan Long = TimeSpan.FromMinutes(1);
    private readonly SandboxFixture _sandbox = new();
    private TestDatabase _database = null!;

    /// <summary>The shared TCP proxy to PostgreSQL.</summary>
    internal TcpDoor Door { get; private set; } = null!;

    internal SandboxFixture Sandbox => _sandbox;

    internal string OwnerConnectionString => _database.OwnerConnectionString;

    internal MariaDbServer MariaDb { get; } = new();

    internal string Postgres => PostgresBy(Door);

    internal string MariaDbAddress => $"mariadb://{MariaDb.User}@127.0.0.1:{_mariaDoor!.Port}/shop";

    private TcpDoor? _mariaDoor;

    public async ValueTask InitializeAsync()
    {
        await _sandbox.InitializeAsync();
        await MariaDb.InitializeAsync();
        _database = await TestDatabase.CreateAsync(migrated: false);
        Door = NewDoor();
        if (MariaDbServer.Obstacle is null)
            _mariaDoor = new TcpDoor(MariaDb.Socket);
    }

    public async ValueTask DisposeAsync()
    {
        Door.Dispose();
        _mariaDoor?.Dispose();
        await _database.DisposeAsync();
        await MariaDb.DisposeAsync();
        await _sandbox.DisposeAsync();
    }

    /// <summary>Creates an additional TCP proxy to PostgreSQL, which a test can disconnect.</summary>
    internal TcpDoor NewDoor()
    {
        var owner = new NpgsqlConnectionStringBuilder(_database.OwnerConnectionString);
        return new TcpDoor(Path.Combine(owner.Host!, $".s.PGSQL.{owner.Port}"));
    }

    internal string PostgresBy(TcpDoor door) =>
        $"postgresql://{new NpgsqlConnectionStringBuilder(_database.OwnerConnectionString).Username}@127.0.0.1:{door.Port}/{_database.Name}";

    internal Task<SqlEnd> Run(params string[] words) => Run(Long, CancellationToken.None, words);

    internal async Task<SqlEnd> Run(TimeSpan limit, CancellationToken stop, params string[] words)
    {
        var command = new StepCommand { Argv = [.. words] };
        var observer = new RecordingObserver();
        var run = new StepExecution
        {
            Command = command,
            Planned = new PlannedStep
            {
                Number = 1,
                Name = "sql",
                Phase = StepPhase.Main,
                Command = command,
                Connector = "sql",
                SandboxProfile = "dev-flex",
                Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "", Revision = "" },
                Digest = "",
            },
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = _sandbox.NewWorkFolder(),
            Timeout = limit,
            Network = [new Uri(words.First(word => word.Contains("://", StringComparison.Ordinal))).Authority.Split('@')[^1]],
            Credentials = MariaDb.Authority is { } authority ? [new CredentialFile("authority", authority)] : [],
        };
        var end = await _sandbox.Executor("127.0.0.0/8").RunStepAsync(run, observer, stop).WaitAsync(2 * Long);
        return new SqlEnd(end.Outcome, end.Reason, end.Detail, observer.Text("stdout"), observer.Text("stderr"));
    }

    /// <summary>Executes a statement on PostgreSQL and returns the first column of the first row.</summary>
    internal async Task<string?> Ask(string statement)
    {
        await using var connection = new NpgsqlConnection(_database.OwnerConnectionString);
        await connection.OpenAsync();
#pragma warning disable CA2100 // Texts of the tests.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    /// <summary>Waits until PostgreSQL is executing a statement that matches the <c>LIKE</c> pattern.</summary>
    internal Task Works(string like) => Ask(
        $"""
        DO $$ BEGIN
          FOR i IN 1..1200 LOOP
            PERFORM pg_stat_clear_snapshot();
            IF EXISTS (SELECT FROM pg_stat_activity WHERE query LIKE '{like}' AND state = 'active') THEN RETURN; END IF;
            PERFORM pg_sleep(0.05);
          END LOOP;
          RAISE 'no such statement was begun';
        END $$
        """);
}

/// <summary>The outcome and output of a SQL step.</summary>
internal sealed record SqlEnd(StepOutcome Outcome, StepReason? Reason, string? Detail, string Output, string Error);

/// <summary>Starts the databases once for all SQL step tests.</summary>
[CollectionDefinition(nameof(SqlSteps))]
public sealed class SqlStepsCollection : ICollectionFixture<SqlSteps>;
