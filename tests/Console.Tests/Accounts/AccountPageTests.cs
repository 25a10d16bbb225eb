using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Accounts;

/// <summary>Tests the service accounts page: an admin creates an account and a token, then stops all AI agents.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class AccountPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task AccountsPage_Admin_CanCreateTokenAndStopAllAiAgents()
    {
        await using var admin = await fixture.SignInAsync("admin", 1400, 900);
        // The browser logs an error for the request that this test deliberately makes invalid.
        admin.IsExpectedError = error => error.Contains("/api/v1/accounts/", StringComparison.Ordinal);
        var page = admin.Page;
        await page.GotoAsync("/accounts");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add service account" }).ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("triage");
        await page.GetByLabel("Account type").SelectOptionAsync("agent");
        await page.GetByLabel("Runbooks").FillAsync("disk/!");
        await ClickButtonAsync(page, "Add");
        await page.Locator("textarea[aria-invalid=true]").FillAsync("rb-disk-*");
        await page.GetByLabel("dev", new() { Exact = true }).CheckAsync();
        await ClickButtonAsync(page, "Add");

        await page.GetByRole(AriaRole.Heading, new() { Name = "triage" }).WaitForAsync();
        await page.GetByText("0 of 50").WaitForAsync();
        await ClickButtonAsync(page, "Create token");
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Create token" }).ClickAsync();
        var secret = await page.Locator(".secret code").InnerTextAsync();
        (await GetApiStatusWithTokenAsync(secret)).ShouldBe(200);
        await ClickButtonAsync(page, "Done");
        (await page.ContentAsync()).ShouldNotContain(secret);

        await page.GetByRole(AriaRole.Link, new() { Name = "Service accounts", Exact = true }).First.ClickAsync();
        await ClickButtonAsync(page, "Stop all AI agents");
        await page.GetByLabel("Reason").FillAsync("a loop");
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Stop all AI agents" }).ClickAsync();
        await page.GetByText("All AI agents were stopped").WaitForAsync();
        (await GetApiStatusWithTokenAsync(secret)).ShouldBe(403);
        await ClickButtonAsync(page, "Resume");
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Resume" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Stop all AI agents" }).WaitForAsync();
        (await GetApiStatusWithTokenAsync(secret)).ShouldBe(200);
    }

    private static Task ClickButtonAsync(IPage page, string button) =>
        page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).First.ClickAsync();

    private async Task<int> GetApiStatusWithTokenAsync(string token)
    {
        using var client = new HttpClient { BaseAddress = fixture.Address };
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var response = await client.GetAsync(new Uri("/api/v1/me", UriKind.Relative));
        return (int)response.StatusCode;
    }
}
