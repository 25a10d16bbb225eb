using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Enrollment;
using Cavra.Actors.UserAccounts.SignIns;
using Microsoft.AspNetCore.Identity;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Cavra.Actors.ApiHost.Tests.UserAccounts;

/// <summary>A shared server with built-in accounts and no identity provider. User names must be unique across its tests.</summary>
public sealed class BuiltInAccountsFixture : IAsyncLifetime
{
    public const string Name = "built-in accounts";
    public const string AdminTenant = "main";

    public string Url => Host.Api.Settings.PublicUrl!;

    public IServiceProvider Services => Host.Api.Services;

    internal TestApiServer Host { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var port = NginxServer.FindFreePort();
        var settings = CreateSettings($"http://127.0.0.1:{port}");
        settings["API_PORT"] = $"{port}";
        Host = await TestApiServer.StartAsync(settings);
        // These tests check hundreds of passwords. AccountClusterTests uses the shipped count.
        Services.GetRequiredService<IOptions<PasswordHasherOptions>>().Value.IterationCount = 5_000;
    }

    public ValueTask DisposeAsync() => Host.DisposeAsync();

    /// <summary>Creates an account and returns its invitation link.</summary>
    public Task<string> InviteAsync(string name, string tenant = AdminTenant, params string[] roles) => InviteAsync(Host, name, tenant, roles);

    /// <summary>Creates an account and returns its signed-in browser.</summary>
    public async Task<AccountBrowser> EnrollAsync(string name, string tenant = AdminTenant, params string[] roles)
    {
        var browser = new AccountBrowser(Url);
        await browser.EnrollAsync(await InviteAsync(name, tenant, roles));
        return browser;
    }

    internal static Dictionary<string, string?> CreateSettings(string publicUrl) => new()
    {
        ["BUILT_IN_ACCOUNTS"] = "true",
        ["PUBLIC_URL"] = publicUrl,
        ["ADMIN_TENANT"] = AdminTenant,
        ["API:TRUSTED_PROXIES"] = "127.0.0.1",
        // Test workers send no heartbeats.
        ["WORKERS:OFFLINE_AFTER"] = "10m",
    };

    internal static async Task<string> InviteAsync(TestApiServer server, string name, string tenant, params string[] roles)
    {
        await using var scope = server.Api.Services.CreateAsyncScope();
        var user = new UserAccount { UserName = name, TenantId = tenant, Roles = roles is [] ? ["viewer"] : roles, CreatedAt = DateTimeOffset.UtcNow };
        scope.ServiceProvider.GetRequiredService<UserAccountContext>().Users.Add(user);
        return (await scope.ServiceProvider.GetRequiredService<InvitationService>().CreateAsync(user, CancellationToken.None)).Url;
    }

    /// <summary>Asks the API who a token belongs to, without waiting for its cache to expire.</summary>
    internal Task<TestApiResponse> GetCallerAsync(string? token)
    {
        Services.GetRequiredService<ActiveSignInCache>().Clear();
        return Host.CreateClient(token.ShouldNotBeNull()).GetAsync("/api/v1/me");
    }
}

[CollectionDefinition(BuiltInAccountsFixture.Name)]
public sealed class BuiltInAccountsCollection : ICollectionFixture<BuiltInAccountsFixture>;
