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
public sealed class SharedServerTests(Chromium browser)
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
    public async Task ProxyPassesThePathOnOrTakesItOff_SignInPagesAndLiveEvents_Work()
    {
        var port = NginxServer.FreePort();
        var console = new Uri($"https://localhost:{port}/cavra/");
        await using var issuer = await IssuerStandIn.Start();
        issuer.Roles = ["operator", "admin"];
        await using var installation = await RunningInstallation.Start(workers: 0, new Dictionary<string, string>
        {
            ["CAVRA_JWKS"] = issuer.Address + "/jwks",
            ["CAVRA_ISSUER"] = issuer.Address,
            ["CAVRA_CONSOLE__CLIENT_ID"] = "cavra-console",
            ["CAVRA_PUBLIC_URL"] = console.AbsoluteUri,
            ["CAVRA_API__TRUSTED_PROXIES"] = "127.0.0.1",
        });
        var run = await StartRun(installation, issuer.AccessToken());

        foreach (var takesPathOff in new[] { false, true })
        {
            await using var nginx = await NginxServer.Start(new Uri(installation.Dev.Api), port, "/cavra/", takesPathOff);
            await Use(console, issuer, run);
        }
    }

    private async Task Use(Uri console, IssuerStandIn issuer, long run)
    {
        await using var person = await browser.Open(console);
        person.Expected = complaint => complaint.Contains(issuer.Address, StringComparison.Ordinal);
        var page = person.Page;
        // A shared URL may lack the trailing slash that other links have.
        await page.GotoAsync(console.AbsoluteUri.TrimEnd('/') + "?sign_in=refused");
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).WaitForAsync();
        await page.GotoAsync("workers");
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).ClickAsync();
        var navigation = page.GetByRole(AriaRole.Navigation, new() { Name = "Main" });
        await navigation.WaitForAsync();
        page.Url.ShouldBe(console + "workers");

        await page.ReloadAsync();
        await navigation.GetByRole(AriaRole.Link, new() { Name = "Runs" }).ClickAsync();
        await page.GetByText("INC-PATH").First.WaitForAsync();
        new Uri(page.Url).AbsolutePath.ShouldBe("/cavra/executions");

        var heard = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        page.WebSocket += (_, socket) => socket.FrameReceived += (_, _) => heard.TrySetResult();
        await page.GotoAsync($"executions/{run}");
        await heard.Task.WaitAsync(Person.Patience);
        await page.Locator(".workspace-header").WaitForAsync();

        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign out of the identity provider" }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).WaitForAsync();
        page.Url.ShouldBe(console.AbsoluteUri);
        (await page.Context.CookiesAsync()).Where(c => c.Name.StartsWith("cavra_session", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    private static async Task<long> StartRun(RunningInstallation installation, string token)
    {
        using var http = new HttpClient { BaseAddress = new Uri(installation.Dev.Api) };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using var stored = await http.PutAsync("/api/v1/runbooks/rb-path", new StringContent(Runbook, Encoding.UTF8, "application/yaml"));
        stored.EnsureSuccessStatusCode();
        const string wanted = """{"ticket_id":"INC-PATH","runbook_id":"rb-path","environment_profile":"dev-flex"}""";
        using var started = await http.PostAsync("/api/v1/executions", new StringContent(wanted, Encoding.UTF8, "application/json"));
        started.EnsureSuccessStatusCode();
        using var session = JsonDocument.Parse(await started.Content.ReadAsStringAsync());
        return session.RootElement.GetProperty("session_id").GetInt64();
    }
}
