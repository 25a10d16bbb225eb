using System.Collections.Concurrent;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Keys;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.ApiHost.Tests.Targets;

/// <summary>A server with <see cref="VendorKind"/>, a real worker, two teams, and a stand-in for the vendor that stores flags.</summary>
public sealed class VendorFixture : IAsyncLifetime
{
    internal const string Token = "planted-vendor-token-4711";

    private const string Policy = TwoTeams.Entries + """
        settings: {standing_approvals: offer}
        requirements:
          - {id: frozen, when: "target.kind == 'vendor' && target.frozen == 'yes' && step.changes", deny: The vendor is frozen}

        """;

    private WebApplication? _vendor;
    private TestApiServer? _server;
    private ApiServer? _worker;

    internal ConcurrentDictionary<string, string> Flags { get; } = new(StringComparer.Ordinal);

    internal VendorInventory Inventory { get; } = new();

    internal TwoTeams Teams { get; private set; } = null!;

    internal string Endpoint => new Uri(_vendor!.Urls.Single()).Authority;

    public async ValueTask InitializeAsync()
    {
        TestPrerequisites.RequireSandbox();
        _vendor = await StartVendorAsync();
        _server = await TestApiServer.StartAsync(
            new() { ["CLUSTER:MEMBERSHIP"] = "postgres" }, addServices: services => services.AddSingleton<IInventorySource>(Inventory));
        Teams = await TwoTeams.CreateAsync(new TestTenant(_server, "demo"), Policy);
        var token = ArtifactTestSession.CreateBinaryContent(System.Text.Encoding.UTF8.GetBytes(Token));
        await TwoTeams.Expect(Teams.Lead.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-vendor?scope=prod", token));
        _worker = await StartWorkerAsync(_server);
        await TwoTeams.Wait.UntilAsync(async () => (await Teams.Lead.GetAsync("/api/v1/workers/engine")).Status == 200);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in new IAsyncDisposable?[] { _worker, _server, _vendor }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
    }

    /// <summary>Adds a vendor of the payments team. Each test has its own, so that their locks differ.</summary>
    internal Vendor AddVendor(string name)
    {
        var vendor = new Vendor(name, Endpoint, "cred-vendor", ImmutableSortedDictionary<string, string>.Empty.Add("team", "payments"));
        Inventory.Put(vendor);
        Flags[name] = "off";
        return vendor;
    }

    private static Task<ApiServer> StartWorkerAsync(TestApiServer server)
    {
        var folder = Path.Combine(Path.GetDirectoryName(server.Data.Root)!, "worker");
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase)
        {
            ["DATA"] = folder,
            ["DATABASE"] = server.OwnerConnectionString,
            ["CLUSTER:MEMBERSHIP"] = "postgres",
            ["CLUSTER:ROLE"] = "worker",
            ["HOST"] = "engine",
            ["API_PORT"] = "0",
            ["LOG_STDOUT"] = "off",
            ["WORKER:ENVIRONMENTS"] = "prod",
            ["WORKER:POLICY"] = "team",
            ["SANDBOX:NETWORK_ALLOW"] = "127.0.0.1/32",
            ["SECRETS:KEY_FILE"] = TestInstallationKey.SharedPath,
        }).Build();
        return ApiServer.StartAsync(ApiSettings.Read(configuration, folder), configuration);
    }

    private async Task<WebApplication> StartVendorAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        app.MapGet("/{name}", (string name) => $"{name} is {Flags[name]}\n");
        app.MapPut("/{name}/{value}", (string name, string value, HttpRequest request) =>
        {
            if (request.Headers.Authorization == $"Bearer {VendorChangeHandler.PreviewToken}")
                return Results.Text(VendorChangeHandler.FormatChange(name, Flags[name], value));
            if (request.Headers.Authorization != $"Bearer {Token}")
                return Results.Unauthorized();
            Flags[name] = value;
            return Results.Text($"accepted {Token}\n");
        });
        await app.StartAsync();
        return app;
    }
}
