using System.Collections.Concurrent;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Browser;

/// <summary>
/// A Cavra instance of real processes and a real Chromium browser, shared by the console tests. Each test uses its own tickets, and most
/// use their own users.
/// </summary>
public sealed class ConsoleFixture : IAsyncLifetime
{
    private readonly ChromiumFixture _browser = new();
    private readonly ConcurrentDictionary<string, Task<IEnumerable<Cookie>>> _cookiesBySubject = new();

    internal RunningInstallation Installation { get; private set; } = null!;

    /// <summary>The receiver of the instance's webhook, which is the only release assurance provider.</summary>
    internal NotificationProviderStandIn Receiver { get; private set; } = null!;

    /// <summary>
    /// Three SSH hosts in the inventory, or null if this machine cannot create them. They start before the browser, because creating them
    /// makes a browser abort its requests.
    /// </summary>
    internal SshHostFixture? Hosts { get; private set; }

    internal Uri Address => new(Installation.Dev.Console);

    public async ValueTask InitializeAsync()
    {
        TestPrerequisites.RequireNode();
        TestPrerequisites.RequireSandbox();
        if (SshHostsFactAttribute.SkipReason.Value is null) Hosts = await SshHostFixture.StartAsync(3);
        var browserStartup = _browser.InitializeAsync();
        Receiver = await NotificationProviderStandIn.StartAsync();
        Installation = await RunningInstallation.StartAsync(environment: new Dictionary<string, string>
        {
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = Receiver.Target,
            ["CAVRA_CONNECTORS__HOOK__TYPE"] = "webhook",
            ["CAVRA_CONNECTORS__HOOK__URL"] = Receiver.Address + "/hook",
            ["CAVRA_CONNECTORS__HOOK__ASSURANCE"] = "true",
            ["CAVRA_CLUSTER__DASHBOARD"] = "true",
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
        });
        using var admin = Installation.CreateClient("admin");
        foreach (var (id, yaml) in ConsoleTestRunbooks.All) await ConsoleTestRunbooks.SaveRunbookAsync(admin, id, yaml);
        if (Hosts is not null) await RolloutHostSeeder.SeedHostsAndRunbookAsync(admin, Hosts);
        await browserStartup;
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        await Installation.DisposeAsync();
        await Receiver.DisposeAsync();
        if (Hosts is not null) await Hosts.DisposeAsync();
    }

    /// <summary>
    /// Opens a new browser context with the given user signed in. No page is loaded, so that a test pays only for the pages that it visits.
    /// </summary>
    internal async Task<BrowserUser> SignInAsync(string subject, int width = 1360, int height = 850, ColorScheme scheme = ColorScheme.Light)
    {
        var cookies = await _cookiesBySubject.GetOrAdd(subject, SignInAndGetCookiesAsync);
        var user = await OpenSignedOutAsync(width, height, scheme);
        await user.Page.Context.AddCookiesAsync(cookies);
        return user;
    }

    /// <summary>Opens a new browser context for a user with the given roles who is not one of the built-in development identities.</summary>
    internal Task<BrowserUser> SignInWithRolesAsync(string subject, params string[] roles) => SignInWithTokenAsync(CreateToken(subject, roles));

    /// <summary>Opens a new browser context for the user of a token, who can belong to any tenant.</summary>
    internal async Task<BrowserUser> SignInWithTokenAsync(string token)
    {
        var user = await OpenSignedOutAsync();
        await user.Page.GotoAsync("/");
        await user.Page.EvaluateAsync(
            "token => fetch('/auth/session', {method: 'POST', headers: {'Content-Type': 'application/json'}, body: JSON.stringify({token})})", token);
        await user.Page.ReloadAsync();
        await user.Page.GetByRole(AriaRole.Navigation, new() { Name = "Main" }).WaitForAsync();
        return user;
    }

    /// <summary>Creates a token for any user of the demo tenant.</summary>
    internal string CreateToken(string subject, params string[] roles) => CreateTenantToken("demo", subject, roles);

    internal string CreateTenantToken(string tenant, string subject, params string[] roles)
    {
        using var issuer = DevelopmentTokenIssuer.LoadOrCreate(Installation.Data);
        return issuer.CreateToken(new() { Subject = subject, Tenant = tenant, Roles = [.. roles] }, TimeProvider.System);
    }

    /// <summary>Opens a new browser context with no user signed in.</summary>
    internal Task<BrowserUser> OpenSignedOutAsync(int width = 1360, int height = 850, ColorScheme scheme = ColorScheme.Light) =>
        _browser.OpenContextAsync(Address, width, height, scheme);

    /// <summary>Opens a new, signed-out browser context for an instance that a test started itself.</summary>
    internal Task<BrowserUser> OpenOtherInstanceAsync(Uri address) => _browser.OpenContextAsync(address);

    // Signs in through the UI. This runs once per user, and the cookies are cached.
    private async Task<IEnumerable<Cookie>> SignInAndGetCookiesAsync(string subject)
    {
        await using var user = await OpenSignedOutAsync();
        await user.Page.GotoAsync("/");
        await user.Page.Locator($"[data-subject={subject}]").ClickAsync();
        await user.Page.GetByRole(AriaRole.Navigation, new() { Name = "Main" }).WaitForAsync();
        return (await user.Page.Context.CookiesAsync()).Select(c => new Cookie
        {
            Name = c.Name,
            Value = c.Value,
            Domain = c.Domain,
            Path = c.Path,
            Expires = c.Expires,
            HttpOnly = c.HttpOnly,
            Secure = c.Secure,
            SameSite = c.SameSite,
        });
    }
}

[CollectionDefinition(Name)]
public sealed class ConsoleCollection : ICollectionFixture<ConsoleFixture>
{
    public const string Name = "console";
}
