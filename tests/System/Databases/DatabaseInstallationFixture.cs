using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Npgsql;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>An installation with the team preset, a webhook, and the demo database as <c>shop</c> in dev.</summary>
public sealed class DatabaseInstallationFixture : IAsyncLifetime
{
    public const string Name = "databases";

    internal static readonly Poller Poller = new(TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(50));

    private NpgsqlDataSource _superuser = null!;
    private MariaDbServer? _mariaDb;

    internal RunningInstallation Installation { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    internal NotificationProviderStandIn Webhook { get; private set; } = null!;

    internal string SocketPath { get; private set; } = "";

    internal string Url { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        Webhook = await NotificationProviderStandIn.StartAsync();
        var folder = Directory.CreateTempSubdirectory("cavra-").FullName;
        var policy = Path.Combine(folder, "policy.yaml");
        // The requirement applies whenever the tables are unknown, as they are in a DBA's statements.
        await File.WriteAllTextAsync(policy, TeamPolicyText.Narrow("preset: team\nsettings: {standing_approvals: offer}\nrequirements: [{id: many-rows, when: \"environment == 'prod' && !ticket.startsWith('dba') && 'seats' in step.tables && step.rows > 1000\", approval: 2 of approver}]\n"));
        Installation = await RunningInstallation.StartAsync(folder, 1, 1, new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_POLICY__DATA"] = policy,
            ["CAVRA_API__RATE_LIMIT"] = "100000",
            ["CAVRA_API__BURST"] = "100000",
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = Webhook.Target,
            ["CAVRA_CONNECTORS__HOOK__TYPE"] = "webhook",
            ["CAVRA_CONNECTORS__HOOK__URL"] = Webhook.Address + "/hook",
        });
        Client = new(Installation);
        await RunAsync("demo", "db");
        var server = new FileInfo(Installation.Data.DemoDatabaseLink).LinkTarget!;
        var port = (await File.ReadAllLinesAsync(Path.Combine(server, "postmaster.pid")))[3];
        SocketPath = $"{server}/.s.PGSQL.{port}";
        Url = $"postgresql://127.0.0.1:{port}/shop";
        _superuser = NpgsqlDataSource.Create($"Host={server};Port={port};Username=postgres;Database=shop;Command Timeout=300");
        await QueryAsync("CREATE ROLE reader LOGIN PASSWORD 'correct-horse' IN ROLE cavra_read; CREATE ROLE writer LOGIN PASSWORD 'correct-horse' IN ROLE cavra_write");
        await File.WriteAllTextAsync(Path.Combine(folder, "password"), "correct-horse\n");
    }

    public async ValueTask DisposeAsync()
    {
        await TryRunAsync("demo", "db", "--remove");
        Client.Dispose();
        await Installation.DisposeAsync();
        await Webhook.DisposeAsync();
        await _superuser.DisposeAsync();
        if (_mariaDb is not null)
            await _mariaDb.DisposeAsync();
    }

    /// <summary>Starts MariaDB on first use, or skips the test.</summary>
    internal async Task<MariaDbServer> GetMariaDbAsync()
    {
        Assert.SkipWhen(MariaDbServer.SkipReason is not null, MariaDbServer.SkipReason ?? "");
        if (_mariaDb is not null)
            return _mariaDb;
        _mariaDb = new();
        await _mariaDb.InitializeAsync();
        return _mariaDb;
    }

    internal Task<string> RunAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(Installation, Installation.Data.Root, arguments).WaitAsync(TimeSpan.FromMinutes(1));

    internal async Task<string> RunFailingAsync(params string[] arguments)
    {
        var (code, output) = await TryRunAsync(arguments);
        code.ShouldNotBe(0, output);
        return output;
    }

    /// <summary>Adds a database whose users are <c>reader</c> and <c>writer</c>.</summary>
    internal Task<string> AddDatabaseAsync(string name, string url, string environment, params string[] options) => RunAsync(
    [
        "db", "add", name, "--url", url, "--env", environment, "--read-user", "reader", "--write-user", "writer",
        "--read-password-file", "password", "--write-password-file", "password", .. options,
    ]);

    /// <summary>Saves and starts a runbook, and approves its first step.</summary>
    internal async Task<long> StartChangeAsync(string database, string steps)
    {
        var id = $"rb-{Guid.NewGuid():N}";
        await Client.PutRunbookAsync(id, $"runbook_id: {id}\ntitle: Change\ndatabase: {database}\nsteps:\n{steps}");
        var run = await Client.StartSessionAsync(id, id, "dev-flex");
        await Client.WaitForEventAsync(run, "approval.requested");
        await Client.ApproveStepAsync(run, 1);
        return run;
    }

    /// <summary>Asks PostgreSQL directly, as its superuser.</summary>
    internal async Task<string?> QueryAsync(string sql)
    {
        await using var command = _superuser.CreateCommand(sql);
        return (await command.ExecuteScalarAsync())?.ToString();
    }

    internal Task WaitForSessionsAsync(int count, string condition = "true") => Poller.UntilAsync(async () =>
        await QueryAsync($"SELECT count(*) FROM pg_stat_activity WHERE usename <> 'postgres' AND {condition}") == $"{count}");

    internal Task<(int Code, string Output)> TryRunAsync(params string[] arguments) =>
        SystemTestCliRunner.RunCommandAsync(Installation, Installation.Data.Root, arguments).WaitAsync(TimeSpan.FromMinutes(1));
}

[CollectionDefinition(DatabaseInstallationFixture.Name)]
public sealed class DatabaseCollection : ICollectionFixture<DatabaseInstallationFixture>;
