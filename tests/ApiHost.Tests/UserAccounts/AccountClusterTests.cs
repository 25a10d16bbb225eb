using System.Buffers.Binary;
using Cavra.Actors.ApiHost.Tests.Changes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Keys;

namespace Cavra.Actors.ApiHost.Tests.UserAccounts;

[Trait("Tier", "Slow")]
public sealed class AccountClusterTests : IDisposable
{
    // No server can reach this URL.
    private const string PublicUrl = "https://cavra.invalid/tools";
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-accounts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("")]
    [InlineData("http://cavra.invalid")]
    public async Task Start_NoSecurePublicUrl_IsRefused(string url) =>
        (await Should.ThrowAsync<SettingException>(() => TestApiServer.StartAsync(BuiltInAccountsFixture.CreateSettings(url))))
            .Message.ShouldContain("CAVRA_PUBLIC_URL");

    [Fact]
    public async Task SecondServer_AfterKeyRotationAndBesideAProvider_SharesSignInsAndKeepsSecrets()
    {
        var keyFile = TestInstallationKey.CreateFile(Path.Combine(_folder, "old"));
        var newKeyFile = TestInstallationKey.CreateFile(Path.Combine(_folder, "new"));
        await using var first = await TestApiServer.StartAsync(CreateSettings(keyFile));
        using var browser = new AccountBrowser(PublicUrl) { Server = first.Address };
        var link = await BuiltInAccountsFixture.InviteAsync(first, "ada", BuiltInAccountsFixture.AdminTenant, "admin");
        await browser.EnrollAsync(link);
        // ASP.NET Core Identity stores the iteration count behind a version byte and the algorithm.
        var hash = Convert.FromBase64String(await first.QueryScalarAsync("SELECT password_hash FROM user_accounts"));
        BinaryPrimitives.ReadInt32BigEndian(hash.AsSpan(5)).ShouldBe(220_000);
        var client = await OAuthTestClient.DiscoverAsync(browser);
        var tokens = await client.LogInAsync();
        var device = await client.StartDeviceLoginAsync();
        await File.AppendAllTextAsync(keyFile, await File.ReadAllTextAsync(newKeyFile));
        (await first.CreateClient(tokens["access_token"]).PostAsync("/api/v1/admin/rekey", new { })).Status.ShouldBe(200);

        await using var provider = await OidcIssuerStandIn.StartAsync();
        var settings = CreateSettings(newKeyFile);
        settings["ISSUER"] = provider.Address;
        settings["JWKS"] = provider.Address + "/jwks";
        await using var second = await TestApiServer.StartAsync(settings, _ => first.OwnerConnectionString);
        browser.Server = second.Address;

        (await second.CreateClient(provider.CreateAccessToken()).GetAsync("/api/v1/me")).Status.ShouldBe(200);
        (await second.CreateClient(tokens["access_token"]).GetAsync("/api/v1/me")).Status.ShouldBe(200);
        (await client.RefreshAsync(tokens)).Status.ShouldBe(200);
        await browser.AllowDeviceAsync(device["user_code"]);
        var code = browser.Authenticator.GetNextCode();
        (await browser.SignInAsync("ada", code)).Headers.ShouldMention("__Secure-cavra_account= ... path=/tools/auth; secure; samesite=lax; httponly");

        browser.Server = first.Address;
        (await client.PollAsync(device)).Status.ShouldBe(200);
        (await browser.SignInAsync("ada", code)).Status.ShouldBe(403);
        (await browser.SignInAsync(browser.Password, code)).Status.ShouldBe(403);
        var console = second.CreateClient(await browser.GetConsoleTokenAsync());
        using var stream = await ChangeStreamTestClient.ConnectAsync(console);
        (await browser.SendAsync(HttpMethod.Delete, "/auth/session")).Status.ShouldBe(200);
        await new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(1)).UntilAsync(async () => await stream.ReadNextEventAsync() is null);
        (await console.GetAsync("/api/v1/me")).Status.ShouldBe(401);

        var stored = await first.QueryScalarAsync("SELECT schema_to_xml('public', true, false, '')::text") + ReadLogs(first) + ReadLogs(second);
        string[] secrets =
        [
            browser.Password, browser.Authenticator.Secret, new Uri(link).Fragment[1..], console.Token, OAuthTestClient.Verifier,
            tokens["access_token"], tokens["refresh_token"], device["device_code"], device["user_code"],
        ];
        stored.Contains("/auth/enroll", StringComparison.Ordinal).ShouldBeTrue();
        secrets.Where(secret => stored.Contains(secret, StringComparison.Ordinal)).ShouldBeEmpty();
    }

    private static string ReadLogs(TestApiServer server) => string.Concat(Directory.GetFiles(server.Data.LogsDirectory).Select(File.ReadAllText));

    private static Dictionary<string, string?> CreateSettings(string keyFile) => new(BuiltInAccountsFixture.CreateSettings(PublicUrl))
    {
        ["CLUSTER:MEMBERSHIP"] = "postgres",
        ["SECRETS:KEY_FILE"] = keyFile,
        ["LOG_LEVEL"] = "TRACE",
        ["Serilog:MinimumLevel:Override:Orleans"] = "Warning",
    };
}
