using System.Net.Http.Headers;
using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Hooks;

/// <summary>Tests the webhooks page, from an empty form to the run that an alert starts.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class HookPageTests(ConsoleFixture fixture)
{
    private const string Rules = """
        [{"name": "disk", "when": [{"pointer": "/labels/alertname", "equals": "DiskFull"}],
          "ticket": "INC-{{/labels/instance}}", "runbook": "rb-gated",
          "environment_profile": "dev-flex", "on_resolved": "cancel"}]
        """;

    [Fact]
    public async Task HooksPage_AdminAddsHook_ShowsDeliveryOutcomes()
    {
        await using var admin = await fixture.SignInAsync("admin", 1400, 900);
        admin.IsExpectedError = error => error.Contains("/api/v1/hooks/", StringComparison.Ordinal);
        var page = admin.Page;
        await page.GotoAsync("/hooks");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add webhook" }).ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("disks");
        await page.GetByLabel("Rules").SetEditorTextAsync(Rules.Replace("/labels/instance", "labels", StringComparison.Ordinal));
        await page.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        await page.GetByText("rules[0].ticket").WaitForAsync();
        await page.Locator(".cm-lintRange-error").First.WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "console-hook-form");
        await page.GetByLabel("Rules").SetEditorTextAsync(Rules);
        await page.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        await page.GetByText("Copy the secret now.").WaitForAsync();
        var urlAndSecret = await page.Locator("dialog .hook-address").AllInnerTextsAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Done" }).ClickAsync();
        await page.GetByText("No deliveries yet.").WaitForAsync();

        await SendAlertsAsync(urlAndSecret[0].Trim(), urlAndSecret[1].Trim(), "DiskFull", "Quiet");
        await page.ReloadAsync();

        await page.GetByRole(AriaRole.Link, new() { NameRegex = new("^Run [0-9]+$", default, TimeSpan.FromSeconds(1)) }).WaitForAsync();
        await page.GetByText("No matching rule", new() { Exact = true }).WaitForAsync();
        await page.GetByText("Payload", new() { Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Test this payload" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Test", Exact = true }).ClickAsync();
        await page.GetByText("ticket INC-web-1").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(admin, "console-hook")).ShouldBeEmpty();
        await page.GotoAsync("/hooks");
        await admin.WaitUntilLoadedAsync();
        (await PageQualityChecker.FindProblemsAsync(admin, "console-hooks")).ShouldBeEmpty();
    }

    private static async Task SendAlertsAsync(string url, string secret, params string[] names)
    {
        using var client = new HttpClient();
        client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", secret);
        var alerts = names.Select(name => new
        {
            status = "firing",
            labels = new { alertname = name, instance = "web-1" },
            annotations = new { summary = name + " on web-1: /var is 97% full" },
            startsAt = "2026-01-31T12:00:00Z",
            fingerprint = name,
        });
        using var response = await client.PostAsJsonAsync(new Uri(url), new { alerts });
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
    }
}
