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
public sealed class SqlStepFixture : IAsyncLifetime
{
    internal static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(1);
    private readonly SandboxFixture _sandbox = new();
    private TestDatabase _database = null!;

    /// <summary>The shared TCP proxy to PostgreSQL.</summary>
    internal UnixSocketTcpProxy PostgresProxy { get; private set; } = null!;

    internal SandboxFixture Sandbox => _sandbox;

    internal string OwnerConnectionString => _database.OwnerConnectionString;

    internal MariaDbServer MariaDb { get; } = new();

    internal string PostgresUrl => GetPostgresUrl(PostgresProxy);

    internal string MariaDbUrl => $"mariadb://{MariaDb.User}@127.0.0.1:{_mariaDbProxy!.Port}/shop";

    private UnixSocketTcpProxy? _mariaDbProxy;

    public async ValueTask InitializeAsync()
    {
        await _sandbox.InitializeAsync();
        await MariaDb.InitializeAsync();
        _database = await TestDatabase.CreateAsync(migrated: false);
        PostgresProxy = CreatePostgresProxy();
        if (MariaDbServer.SkipReason is null)
            _mariaDbProxy = new UnixSocketTcpProxy(MariaDb.SocketPath);
    }

    public async ValueTask DisposeAsync()
    {
        PostgresProxy.Dispose();
        _mariaDbProxy?.Dispose();
        await _database.DisposeAsync();
        await MariaDb.DisposeAsync();
        await _sandbox.DisposeAsync();
    }

    /// <summary>Creates an additional TCP proxy to PostgreSQL, which a test can disconnect.</summary>
    internal UnixSocketTcpProxy CreatePostgresProxy()
    {
        var owner = new NpgsqlConnectionStringBuilder(_database.OwnerConnectionString);
        return new UnixSocketTcpProxy(Path.Combine(owner.Host!, $".s.PGSQL.{owner.Port}"));
    }

    internal string GetPostgresUrl(UnixSocketTcpProxy proxy) =>
        $"postgresql://{new NpgsqlConnectionStringBuilder(_database.OwnerConnectionString).Username}@127.0.0.1:{proxy.Port}/{_database.Name}";

    internal Task<SqlStepTestResult> RunStepAsync(params string[] arguments) => RunStepAsync(DefaultTimeout, CancellationToken.None, arguments);

    internal async Task<SqlStepTestResult> RunStepAsync(TimeSpan timeout, CancellationToken cancellationToken, params string[] arguments)
    {
        var command = new StepCommand { Argv = [.. arguments] };
        var observer = new RecordingStepObserver();
        var step = new StepExecution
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
            WorkFolder = _sandbox.CreateWorkFolder(),
            Timeout = timeout,
            Network = [new Uri(arguments.First(word => word.Contains("://", StringComparison.Ordinal))).Authority.Split('@')[^1]],
            Credentials = MariaDb.CaCertificatePem is { } authority ? [new CredentialFile("authority", authority)] : [],
        };
        var result = await _sandbox.CreateExecutor("127.0.0.0/8").RunStepAsync(step, observer, cancellationToken).WaitAsync(2 * DefaultTimeout);
        return new SqlStepTestResult(result.Outcome, result.Reason, result.Detail, observer.GetText("stdout"), observer.GetText("stderr"))
        {
            Execution = result,
        };
    }

    /// <summary>Executes a statement on PostgreSQL and returns the first column of the first row.</summary>
    internal async Task<string?> ExecuteScalarAsync(string statement)
    {
        await using var connection = new NpgsqlConnection(_database.OwnerConnectionString);
        await connection.OpenAsync();
#pragma warning disable CA2100 // Texts of the tests.
        await using var command = new NpgsqlCommand(statement, connection);
#pragma warning restore CA2100
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    /// <summary>Waits until PostgreSQL is executing a statement that matches the <c>LIKE</c> pattern.</summary>
    internal Task WaitForActiveStatementAsync(string likePattern) => ExecuteScalarAsync(
        $"""
        DO $$ BEGIN
          FOR i IN 1..1200 LOOP
            PERFORM pg_stat_clear_snapshot();
            IF EXISTS (SELECT FROM pg_stat_activity WHERE query LIKE '{likePattern}' AND state = 'active') THEN RETURN; END IF;
            PERFORM pg_sleep(0.05);
          END LOOP;
          RAISE 'no such statement was begun';
        END $$
        """);
}

/// <summary>The outcome and output of a SQL step.</summary>
internal sealed record SqlStepTestResult(StepOutcome Outcome, StepReason? Reason, string? Detail, string Output, string Error)
{
    internal required StepExecutionResult Execution { get; init; }
}

/// <summary>Starts the databases once for all SQL step tests.</summary>
[CollectionDefinition(nameof(SqlStepFixture))]
public sealed class SqlStepsCollection : ICollectionFixture<SqlStepFixture>;
