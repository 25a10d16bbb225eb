using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Kubernetes;

[Collection(ConsoleCollection.Name)]
public sealed class ClustersPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task ClustersPage_Admin_AddsEditsAndRemovesClusterWithFieldErrors()
    {
        await using var admin = await fixture.SignInAsync("admin");
        // The browser logs an error for the request that this test deliberately makes invalid.
        admin.IsExpectedError = error => error.Contains("/api/v1/kube-clusters/", StringComparison.Ordinal);
        var page = admin.Page;
        await page.GotoAsync("/clusters");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add cluster" }).ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("added-eu");
        await page.GetByLabel("Allowed namespaces").FillAsync("shop, pay");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        await Assertions.Expect(page.GetByLabel("API server")).ToHaveAttributeAsync("aria-invalid", "true");
        await page.GetByLabel("Log in with").SelectOptionAsync("true");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        await page.GetByText("pay, shop (default: shop)").WaitForAsync();

        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.GetByLabel("Labels").FillAsync("tier=gold");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await page.GetByRole(AriaRole.Region, new() { Name = "Details" }).Locator("dd", new() { HasText = "tier=gold" }).WaitForAsync();

        await page.GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await page.GetByText("No clusters yet").WaitForAsync();
    }
}
