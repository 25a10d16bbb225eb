using System.Net.Http.Headers;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing.Keys;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// A real server shared by this project's tests, with Kestrel, embedded grains and PostgreSQL. Each test uses its own tenant.
/// </summary>
public sealed class ApiFixture : IAsyncLifetime
{
    private static int _tenants;
    private TestHost? _host;

    internal TestHost Host => _host!;

    public async ValueTask InitializeAsync() => _host = await TestHost.Start();

    public async ValueTask DisposeAsync() => await _host!.DisposeAsync();

    /// <summary>Creates a tenant that no other test uses.</summary>
    internal Tenant NewTenant() => new(_host!, $"t{Interlocked.Increment(ref _tenants)}");
}

[CollectionDefinition(Name)]
public sealed class ApiCollection : ICollectionFixture<ApiFixture>
{
    public const string Name = "api";
}

/// <summary>A running API server with its own database.</summary>
internal sealed class TestHost : IAsyncDisposable
{
    /// <summary>The maximum time that tests wait for an event. It is long enough for a busy machine.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TestDatabase _database;
    private readonly DevelopmentTokenIssuer _issuer;

    private readonly string _folder;

    private TestHost(ApiServer api, TestDatabase database, string folder)
    {
        (Api, _database, _folder) = (api, database, folder);
        _issuer = DevelopmentTokenIssuer.LoadOrCreate(api.Settings.Data);
    }

    public ApiServer Api { get; }

    public DataDirectory Data => Api.Settings.Data;

    /// <summary>The connection string for the server's database, using the owner role.</summary>
    public string Database => _database.OwnerConnectionString;

    public Uri Address => new(Api.DevFile.Api);

    public Uri AgentAddress => new(Api.DevFile.Agent);

    public DevelopmentTokenIssuer Issuer => _issuer;

    public WorkerCertificateAuthority Authority => Api.Services.GetRequiredService<WorkerCertificateAuthorityStore>().SigningAuthority;

    /// <summary>Starts a server. The given settings override the test defaults.</summary>
    public static async Task<TestHost> Start(
        Dictionary<string, string?>? settings = null, Func<string, string>? database = null, TimeProvider? clock = null)
    {
        var made = await TestDatabase.CreateAsync();
        var folder = System.IO.Directory.CreateTempSubdirectory("cavra-api-").FullName;
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["DATA"] = Path.Combine(folder, "data"),
            ["DATABASE"] = database?.Invoke(made.OwnerConnectionString) ?? made.OwnerConnectionString,
            ["API_PORT"] = "0",
            ["AGENT_PORT"] = "0",
            ["RUNBOOKS"] = Path.Combine(folder, "none"),
            ["LOG_STDOUT"] = "off",
            ["API:RATE_LIMIT"] = "100000",
            ["API:BURST"] = "100000",
            ["API:ALLOWED_ORIGINS"] = "https://console.example",
            ["BENCH_NOOP_EXECUTOR"] = "true",
            ["SECRETS:KEY_FILE"] = TestInstallationKey.Shared,
        };
        foreach (var (key, value) in settings ?? []) values[key] = value;
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        try
        {
            return new TestHost(await ApiServer.StartAsync(ApiSettings.Read(configuration, folder), configuration, clock), made, folder);
        }
        catch
        {
            await made.DisposeAsync();
            System.IO.Directory.Delete(folder, recursive: true);
            throw;
        }
    }

    public string Token(string subject, string tenant, params string[] roles) =>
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
    public async Task Execute(string sql)
    {
        await using var connection = new Npgsql.NpgsqlConnection(_database.OwnerConnectionString);
        await connection.OpenAsync();
        await using var command = new Npgsql.NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Executes a query directly against the database and returns its single string value.</summary>
    public async Task<string> Read(string sql)
    {
        await using var connection = new Npgsql.NpgsqlConnection(_database.OwnerConnectionString);
        await connection.OpenAsync();
        await using var command = new Npgsql.NpgsqlCommand(sql, connection);
        return (string)(await command.ExecuteScalarAsync())!;
    }

    public ApiClient Client(string? token)
    {
        var http = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 256 })
        {
            BaseAddress = Address,
            Timeout = TimeSpan.FromSeconds(60),
        };
        if (token is not null)
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return new ApiClient(http);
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
internal sealed class Tenant(TestHost host, string name)
{
    public string Name => name;

    public TestHost Host => host;

    public ApiClient Viewer => As("vera", "viewer");

    public ApiClient Operator => As("otto", "operator");

    public ApiClient Approver => As("anna", "approver", "sre");

    public ApiClient Approver2 => As("abel", "approver", "sre", "dba");

    public ApiClient Admin => As("ada", "admin");

    public ApiClient Auditor => As("audrey", "auditor");

    /// <summary>Creates an API client for a user of this tenant.</summary>
    public ApiClient As(string subject, params string[] roles) => host.Client(host.Token(subject, name, roles));

    /// <summary>Saves a runbook with the given steps. <paramref name="head"/> is additional YAML to insert before the steps.</summary>
    public async Task<string> Runbook(string id, string steps, string head = "")
    {
        var answer = await Admin.Put($"/api/v1/runbooks/{id}", $"runbook_id: {id}\ntitle: Test {id}\n{head}steps:\n{steps}", "application/yaml");
        answer.Status.ShouldBeOneOf(200, 201);
        return id;
    }

    /// <summary>Saves a runbook whose steps do nothing and need no approval.</summary>
    public Task<string> HarmlessRunbook(int steps = 1) =>
        Runbook(
            "rb-harmless",
            string.Concat(Enumerable.Range(1, steps).Select(n => $"  - name: Step {n}\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n"))
        );

    /// <summary>Saves a runbook with one critical step that needs one approval.</summary>
    public Task<string> GatedRunbook() => Runbook("rb-gated", "  - name: Gated\n    command: [\"/bin/true\"]\n    critical: true\n");

    public async Task<long> Start(string runbook, string ticket = "INC-1", string profile = "dev-flex")
    {
        // The user directory lists only users whose token it has seen, and a quorum needs known approvers.
        await Approver.Get("/api/v1/executions");
        await Approver2.Get("/api/v1/executions");
        var answer = await TryStart(runbook, ticket, profile);
        answer.Status.ShouldBe(201, answer.Text);
        return answer["session_id"].GetInt64();
    }

    /// <summary>Requests a session and returns the response without checking its status.</summary>
    public Task<ApiAnswer> TryStart(string runbook, string ticket = "INC-1", string profile = "dev-flex") =>
        Operator.Post("/api/v1/executions", new { ticket_id = ticket, runbook_id = runbook, environment_profile = profile });

    /// <summary>Registers and connects a worker for this tenant.</summary>
    public Task<TestWorker> Worker(string? id = null) => TestWorker.Connect(host, id ?? $"w-{name}", name);
}
