using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Tests the administration tasks that are not part of <see cref="FirstDayTests"/>.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class AdministrationPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Credential_AddReplaceAndRemove_NeverOverwritesByAccident()
    {
        await using var admin = await fixture.SignInAsync("admin");
        admin.IsExpectedError = error => error.Contains("/api/v1/credentials/api-token", StringComparison.Ordinal);
        var page = admin.Page;
        foreach (var expected in new[] { "Stored in Cavra", "already has a value for dev" })
        {
            await page.GotoAsync("/credentials");
            await ClickAsync(page, "Add credential");
            await page.GetByLabel("ID", new() { Exact = true }).FillAsync("api-token");
            await page.GetByLabel("Value", new() { Exact = true }).FillAsync("first-value");
            await ClickAsync(page, "Add");
            await page.GetByText(expected).WaitForAsync();
        }

        await ClickAsync(page, "Cancel");
        await page.GetByRole(AriaRole.Link, new() { Name = "api-token" }).ClickAsync();
        await ClickAsync(page, "Replace");
        (await page.GetByLabel("Value", new() { Exact = true }).InputValueAsync()).ShouldBeEmpty();
        await page.Keyboard.TypeAsync("second-value");
        await ConfirmAsync(page, "Replace");
        await page.GetByText("Saved the dev value of api-token.").WaitForAsync();
        await ClickAsync(page, "Remove");
        await ConfirmAsync(page, "Remove");
        await page.GetByRole(AriaRole.Heading, new() { Name = "Credentials", Exact = true }).WaitForAsync();
        await page.Locator("[data-credential=api-token]").WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    [Fact]
    public async Task Credential_StoredInVault_SavesReference()
    {
        await using var admin = await fixture.SignInAsync("admin");
        admin.IsExpectedError = error => error.Contains("/api/v1/credentials/db-password", StringComparison.Ordinal);
        var page = admin.Page;
        await page.GotoAsync("/credentials");
        await ClickAsync(page, "Add credential");
        await page.GetByLabel("ID", new() { Exact = true }).FillAsync("db-password");
        await page.GetByLabel("Stored in").SelectOptionAsync("vault_kv");
        await page.GetByLabel("Vault mount").FillAsync("secret");
        await page.GetByLabel("Secret path").FillAsync("app/db");
        await ClickAsync(page, "Add");
        await page.GetByText("This field is required").WaitForAsync();

        await page.GetByLabel("Field", new() { Exact = true }).FillAsync("password");
        await ClickAsync(page, "Add");

        await page.GetByText("Stored in Vault: secret/app/db#password").WaitForAsync();
    }

    [Fact]
    public async Task ImportInventoryAndPlaceLegalHold_AsAdmin_Succeed()
    {
        await using var admin = await fixture.SignInAsync("admin");
        var page = admin.Page;
        await page.GotoAsync("/hosts?text=imported");
        await ClickAsync(page, "Import");
        await page.GetByLabel("Inventory file").SetInputFilesAsync(
            new FilePayload { Name = "shop.ini", MimeType = "text/plain", Buffer = "[shop]\nimported-[1:2]\n"u8.ToArray() });
        await page.GetByLabel("User", new() { Exact = true }).FillAsync("deploy");
        await ClickAsync(page, "Preview");
        await page.GetByText("imported-1, imported-2").WaitForAsync();
        (await page.Locator("[data-host]").CountAsync()).ShouldBe(0);
        await ConfirmAsync(page, "Import");
        await page.Locator("[data-host=imported-2]").WaitForAsync();

        await page.GotoAsync("/retention");
        await ClickAsync(page, "Place hold");
        await page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("acme/shop#7");
        await page.GetByLabel("Reason").FillAsync("claim 14");
        await ConfirmAsync(page, "Place hold");
        await ClickAsync(page, "Release");
        await ConfirmAsync(page, "Release");
        await page.GetByText("No legal holds.").WaitForAsync();
    }

    [Fact]
    public async Task AccessEntry_ThatMatchesNothing_IsProposedWithWarning()
    {
        await using var admin = await fixture.SignInAsync("admin");
        var page = admin.Page;
        await page.GotoAsync("/access");
        await ClickAsync(page, "Add entry");
        await page.GetByLabel("Group", new() { Exact = true }).FillAsync("payments");
        await page.GetByLabel("Targets", new() { Exact = true }).FillAsync("team=paymnets");

        await ConfirmAsync(page, "Propose");

        var proposal = page.Locator(".proposals > li", new() { HasText = "team=paymnets" });
        await proposal.GetByRole(AriaRole.Button, new() { Name = "Withdraw" }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Textbox).FillAsync("a typo");
        await ConfirmAsync(page, "Withdraw");
        await proposal.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    [Fact]
    public async Task Approval_OnDevelopmentInstance_OffersSwitchToApprover()
    {
        await using var person = await fixture.SignInAsync("operator");
        await person.StartSessionAsync("rb-gated", "INC-9301");

        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Switch to approver" }).ClickAsync();
        await ClickAsync(person.Page, "Approve");

        await person.WaitForStateAsync("Completed");
        await ClickAsync(person.Page, "Back to operator");
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Run again" }).WaitForAsync();
    }

    private static Task ClickAsync(IPage page, string button) => page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    private static Task ConfirmAsync(IPage page, string button) =>
        page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();
}
