using System.Net.Http.Headers;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>
/// Tests the console under a path prefix on a server that is shared with other applications
/// (<c>CAVRA_PUBLIC_URL=https://tools.example/cavra</c>).
/// </summary>
[Collection(BrowserCollection.Name)]
public sealed class ConsolePathPrefixTests(ChromiumFixture browser)
{
    private const string Runbook = """
        runbook_id: rb-path
        title: One step
        owner: sre
        environments: [dev]
        steps:
          - {name: say, command: ["/bin/echo", "hello"], confidence_score: 0.99}
        """;

    [Fact]
    public async Task Console_ProxyKeepsOrStripsPrefix_SignInAndLiveEventsWork()
    {
        var port = NginxServer.FindFreePort();
        var consoleUrl = new Uri($"https://localhost:{port}/cavra/");
        await using var issuer = await OidcIssuerStandIn.StartAsync();
        issuer.Roles = ["operator", "admin"];
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_JWKS"] = issuer.Address + "/jwks",
            ["CAVRA_ISSUER"] = issuer.Address,
            ["CAVRA_CONSOLE__CLIENT_ID"] = "cavra-console",
            ["CAVRA_PUBLIC_URL"] = consoleUrl.AbsoluteUri,
            ["CAVRA_API__TRUSTED_PROXIES"] = "127.0.0.1",
        });
        var run = await StartSessionAsync(installation, issuer.CreateAccessToken());

        foreach (var stripsPrefix in new[] { false, true })
        {
            await using var nginx = await NginxServer.StartAsync(new Uri(installation.Dev.Api), port, "/cavra/", stripsPrefix);
            await AssertConsoleWorksAsync(consoleUrl, issuer, run);
        }
    }

    private async Task AssertConsoleWorksAsync(Uri consoleUrl, OidcIssuerStandIn issuer, long run)
    {
        await using var person = await browser.OpenContextAsync(consoleUrl);
        person.IsExpectedError = error => error.Contains(issuer.Address, StringComparison.Ordinal);
        var page = person.Page;
        // A shared URL may lack the trailing slash that other links have.
        await page.GotoAsync(consoleUrl.AbsoluteUri.TrimEnd('/') + "?sign_in=refused");
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).WaitForAsync();
        await page.GotoAsync("workers");
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).ClickAsync();
        var navigation = page.GetByRole(AriaRole.Navigation, new() { Name = "Main" });
        await navigation.WaitForAsync();
        page.Url.ShouldBe(consoleUrl + "workers");

        await page.ReloadAsync();
        await navigation.GetByRole(AriaRole.Link, new() { Name = "Runs" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Changes only" }).ClickAsync();
        await page.GetByText("INC-PATH").First.WaitForAsync();
        new Uri(page.Url).AbsolutePath.ShouldBe("/cavra/executions");

        var frameReceived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        page.WebSocket += (_, socket) => socket.FrameReceived += (_, _) => frameReceived.TrySetResult();
        await page.GotoAsync($"executions/{run}");
        await frameReceived.Task.WaitAsync(BrowserUser.WaitTimeout);
        await page.Locator(".workspace-header").WaitForAsync();

        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign out of the identity provider" }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).WaitForAsync();
        page.Url.ShouldBe(consoleUrl.AbsoluteUri);
        (await page.Context.CookiesAsync()).Where(c => c.Name.StartsWith("cavra_session", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    private static async Task<long> StartSessionAsync(RunningInstallation installation, string token)
    {
        using var http = new HttpClient { BaseAddress = new Uri(installation.Dev.Api) };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using var stored = await http.PutAsync("/api/v1/runbooks/rb-path", new StringContent(Runbook, Encoding.UTF8, "application/yaml"));
        stored.EnsureSuccessStatusCode();
        const string requestJson = """{"ticket_id":"INC-PATH","runbook_id":"rb-path","environment_profile":"dev-flex"}""";
        using var started = await http.PostAsync("/api/v1/executions", new StringContent(requestJson, Encoding.UTF8, "application/json"));
        started.EnsureSuccessStatusCode();
        using var session = JsonDocument.Parse(await started.Content.ReadAsStringAsync());
        return session.RootElement.GetProperty("session_id").GetInt64();
    }
}
