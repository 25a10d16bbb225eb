using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that a retired runbook is marked wherever it appears, and that no page offers to start it.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleRetiredRunbookTests(ConsoleFixture fixture)
{
    private const string RunbookId = "rb-outdated";

    private const string Yaml = """
        runbook_id: rb-outdated
        title: Restart the old server
        environments: [dev]
        steps:
          - {name: Say, command: [/bin/echo, x]}
        """;

    [Fact]
    public async Task RetiredRunbook_IsMarkedEverywhereAndCannotBeStarted()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        using var operators = fixture.Installation.CreateClient("operator");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, RunbookId, Yaml);
        await SendApiRequestAsync(operators, HttpMethod.Put, "schedules/outdated", new { runbook_id = RunbookId, ticket_id = "OPS-1", cron = "0 3 1 1 *" });
        var when = new[] { new { pointer = "/labels/alertname", equals = "X" } };
        var rule = new { name = "disk", when, ticket = "INC-1", runbook = RunbookId, environment_profile = "dev-flex" };
        await SendApiRequestAsync(admin, HttpMethod.Put, "hooks/outdated", new { kind = "alertmanager", rules = new[] { rule } });
        await SendApiRequestAsync(admin, HttpMethod.Post, $"runbooks/{RunbookId}/retire", new { reason = "its server is gone" });
        await using var person = await fixture.SignInAsync("operator");
        var page = person.Page;

        await page.GotoAsync("/schedules");
        await page.Locator("[data-schedule=outdated]").GetByText("archived", new() { Exact = true }).WaitForAsync();
        await page.GotoAsync("/hooks");
        await page.Locator("[data-hook=outdated]").GetByText("archived", new() { Exact = true }).WaitForAsync();
        await page.GotoAsync($"/runbooks/{RunbookId}");
        await page.GetByText("This runbook can no longer be started").WaitForAsync();
        await page.GetByText("its server is gone").WaitForAsync();
        await AssertNoStartLinkAsync(page);

        await page.GotoAsync("/runbooks");
        await page.GetByRole(AriaRole.Row).Filter(new() { HasText = "rb-gated" }).WaitForAsync();
        (await page.GetByText(RunbookId).CountAsync()).ShouldBe(0);
        await page.GetByLabel("Archived").CheckAsync();
        await page.GetByRole(AriaRole.Row).Filter(new() { HasText = RunbookId }).GetByText("its server is gone").WaitForAsync();
        await AssertNoStartLinkAsync(page);
    }

    private static async Task AssertNoStartLinkAsync(IPage page) =>
        (await page.Locator("#page").GetByRole(AriaRole.Link, new() { NameRegex = new("^Start", RegexOptions.None, TimeSpan.FromSeconds(1)) }).CountAsync()).ShouldBe(0);

    private static async Task SendApiRequestAsync(HttpClient client, HttpMethod method, string path, object body)
    {
        using var request = new HttpRequestMessage(method, new Uri($"/api/v1/{path}", UriKind.Relative)) { Content = JsonContent.Create(body) };
        using var response = await client.SendAsync(request);
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
    }
}
