using System.Net.Http.Headers;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Releases.Replay;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing.Collections;
using Cavra.Actors.Testing.Keys;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// A real server shared by the tests of one shard, with Kestrel, embedded grains and PostgreSQL. Each test uses its own tenant.
/// </summary>
public sealed class ApiFixture : IAsyncLifetime
{
    private static int _tenantCount;
    private TestApiServer? _host;

    internal TestApiServer Host => _host!;

    public async ValueTask InitializeAsync() => _host = await TestApiServer.StartAsync();

    public async ValueTask DisposeAsync() => await _host!.DisposeAsync();

    /// <summary>Creates a tenant that no other test uses.</summary>
    internal TestTenant CreateTenant() => new(_host!, $"t{Interlocked.Increment(ref _tenantCount)}");
}

[CollectionDefinition(Name)]
[Shards(3)]
public sealed class ApiCollection : ICollectionFixture<ApiFixture>
{
    public const string Name = "api";
}

/// <summary>A running API server with its own database.</summary>
internal sealed class TestApiServer : IAsyncDisposable
{
    /// <summary>The maximum time that tests wait for an event. It is long enough for a busy machine.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    private readonly TestDatabase _database;
    private readonly DevelopmentTokenIssuer _issuer;

    private readonly string _folder;

    private TestApiServer(ApiServer api, TestDatabase database, string folder)
    {
        (Api, _database, _folder) = (api, database, folder);
        _issuer = DevelopmentTokenIssuer.LoadOrCreate(api.Settings.Data);
    }

    public ApiServer Api { get; }

    public DataDirectory Data => Api.Settings.Data;

    /// <summary>The connection string for the server's database, using the owner role.</summary>
    public string OwnerConnectionString => _database.OwnerConnectionString;

    public Uri Address => new(Api.DevFile.Api);

    public Uri WorkerAddress => new(Api.DevFile.Agent);

    public DevelopmentTokenIssuer Issuer => _issuer;

    public WorkerCertificateAuthority Authority => Api.Services.GetRequiredService<WorkerCertificateAuthorityStore>().SigningAuthority;

    /// <summary>Starts a server. The given settings override the test defaults.</summary>
    public static async Task<TestApiServer> StartAsync(
        Dictionary<string, string?>? settings = null, Func<string, string>? mapConnectionString = null, TimeProvider? clock = null,
        Action<IServiceCollection>? addServices = null)
    {
        var testDatabase = await TestDatabase.CreateAsync();
        var folder = System.IO.Directory.CreateTempSubdirectory("cavra-api-").FullName;
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["DATA"] = Path.Combine(folder, "data"),
            ["DATABASE"] = mapConnectionString?.Invoke(testDatabase.OwnerConnectionString) ?? testDatabase.OwnerConnectionString,
            ["API_PORT"] = "0",
            ["AGENT_PORT"] = "0",
            ["RUNBOOKS"] = Path.Combine(folder, "none"),
            ["LOG_STDOUT"] = "off",
            ["API:RATE_LIMIT"] = "100000",
            ["API:BURST"] = "100000",
            ["API:ALLOWED_ORIGINS"] = "https://console.example",
            ["BENCH_NOOP_EXECUTOR"] = "true",
            ["SECRETS:KEY_FILE"] = TestInstallationKey.SharedPath,
            // Test workers acknowledge only the first assignment, which can take longer than the default timeout on a busy machine.
            ["ASSIGNMENT:ACK_TIMEOUT"] = "45s",
        };
        foreach (var (key, value) in settings ?? []) values[key] = value;
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        try
        {
            var api = await ApiServer.StartAsync(ApiSettings.Read(configuration, folder), configuration, clock, addServices);
            return new TestApiServer(api, testDatabase, folder);
        }
        catch
        {
            await testDatabase.DisposeAsync();
            System.IO.Directory.Delete(folder, recursive: true);
            throw;
        }
    }

    public string CreateToken(string subject, string tenant, params string[] roles) =>
        _issuer.CreateToken(
            new DevelopmentTokenRequest
            {
                Subject = subject,
                Tenant = tenant,
                Roles = [.. roles],
            },
            TimeProvider.System
        );

    /// <summary>Creates a token for an identity provider's service account that is owned by a person.</summary>
    public string CreateOwnedToken(string subject, string owner, string tenant, params string[] roles) =>
        _issuer.CreateToken(
            new DevelopmentTokenRequest { Subject = subject, Owner = owner, Tenant = tenant, Roles = [.. roles] }, TimeProvider.System);

    /// <summary>Executes SQL directly against the database, bypassing the server.</summary>
    public async Task ExecuteSqlAsync(string sql)
    {
        await using var connection = new Npgsql.NpgsqlConnection(_database.OwnerConnectionString);
        await connection.OpenAsync();
        await using var command = new Npgsql.NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Executes a query directly against the database and returns its single string value.</summary>
    public async Task<string> QueryScalarAsync(string sql)
    {
        await using var connection = new Npgsql.NpgsqlConnection(_database.OwnerConnectionString);
        await connection.OpenAsync();
        await using var command = new Npgsql.NpgsqlCommand(sql, connection);
        return (string)(await command.ExecuteScalarAsync())!;
    }

    public TestApiClient CreateClient(string? token)
    {
        var http = new HttpClient(RequestRecorder.Wrap(new SocketsHttpHandler { MaxConnectionsPerServer = 256 }))
        {
            BaseAddress = Address,
            Timeout = TimeSpan.FromSeconds(60),
        };
        if (token is not null)
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return new TestApiClient(http);
    }

    public async ValueTask DisposeAsync()
    {
        await Api.DisposeAsync();
        await _database.DisposeAsync();
        _issuer.Dispose();
        foreach (var folder in new[] { _folder, Path.GetDirectoryName(Data.Root)! })
            if (System.IO.Directory.Exists(folder)) System.IO.Directory.Delete(folder, recursive: true);
    }
}

/// <summary>A tenant on a test server, with API clients for its users and helpers that create runbooks, sessions and workers.</summary>
internal sealed class TestTenant(TestApiServer host, string name)
{
    public string Name => name;

    public TestApiServer Host => host;

    public TestApiClient Viewer => CreateClient("vera", "viewer");

    public TestApiClient Operator => CreateClient("otto", "operator");

    public TestApiClient Approver => CreateClient("anna", "approver", "sre");

    public TestApiClient Approver2 => CreateClient("abel", "approver", "sre", "dba");

    public TestApiClient Admin => CreateClient("ada", "admin");

    public TestApiClient Auditor => CreateClient("audrey", "auditor");

    /// <summary>Creates an API client for a user of this tenant.</summary>
    public TestApiClient CreateClient(string subject, params string[] roles) => host.CreateClient(host.CreateToken(subject, name, roles));

    /// <summary>Saves a runbook with the given steps. <paramref name="header"/> is additional YAML to insert before the steps.</summary>
    public async Task<string> SaveRunbookAsync(string id, string steps, string header = "")
    {
        var response = await Admin.PutAsync($"/api/v1/runbooks/{id}", $"runbook_id: {id}\ntitle: Test {id}\n{header}steps:\n{steps}", "application/yaml");
        response.Status.ShouldBeOneOf(200, 201);
        return id;
    }

    /// <summary>Saves a runbook whose steps do nothing and need no approval.</summary>
    public Task<string> SaveHarmlessRunbookAsync(int steps = 1) =>
        SaveRunbookAsync(
            "rb-harmless",
            string.Concat(Enumerable.Range(1, steps).Select(n => $"  - name: Step {n}\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n"))
        );

    /// <summary>Saves a runbook with one critical step that needs one approval.</summary>
    public Task<string> SaveGatedRunbookAsync() => SaveRunbookAsync("rb-gated", "  - name: Gated\n    command: [\"/bin/true\"]\n    critical: true\n");

    public async Task<long> StartSessionAsync(string runbook, string ticket = "INC-1", string profile = "dev-flex")
    {
        // The user directory lists only users whose token it has seen, and a quorum needs known approvers.
        await Approver.GetAsync("/api/v1/executions");
        await Approver2.GetAsync("/api/v1/executions");
        var response = await RequestSessionStartAsync(runbook, ticket, profile);
        response.Status.ShouldBe(201, response.Text);
        return response["session_id"].GetInt64();
    }

    /// <summary>Requests a session and returns the response without checking its status.</summary>
    public Task<TestApiResponse> RequestSessionStartAsync(string runbook, string ticket = "INC-1", string profile = "dev-flex") =>
        Operator.PostAsync("/api/v1/executions", new { ticket_id = ticket, runbook_id = runbook, environment_profile = profile });

    /// <summary>Registers and connects a worker for this tenant.</summary>
    public Task<TestWorker> ConnectWorkerAsync(string? id = null) => TestWorker.ConnectAsync(host, id ?? $"w-{name}", name);
}
