using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests what the console offers a tenant that has the strict preset and only prod hosts.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class FormDefaultTests(ConsoleFixture fixture)
{
    [SshHostsFact]
    public async Task Forms_AllHostsAreInProd_SelectProd()
    {
        var token = fixture.CreateTenantToken("only-prod", "ada", "admin", "operator");
        await AddHostAsync(token);
        await using var admin = await fixture.SignInWithTokenAsync(token);
        admin.IsExpectedError = EditorDraftTests.IsAboutNewRunbook;
        var page = admin.Page;

        await page.GotoAsync("/runbooks/rb-new?edit=1");
        await WaitForProdAsync(page);
        await page.GetByLabel("Environment").SelectOptionAsync("dev");
        await page.Locator(".would-run header .chip", new() { HasText = "dev" }).WaitForAsync();
        (await page.InnerTextAsync(".would-run")).ShouldNotContain("confidence");
        await ClickAsync(page, "Save and try");
        await page.GetByRole(AriaRole.Heading, new() { Name = "Start a run" }).WaitForAsync();
        await WaitForProdAsync(page);

        await page.GotoAsync("/runbooks/rb-new");
        await page.Locator(".overview-step").First.GetByText("Requires approval").WaitForAsync();
        (await page.Locator(".overview-step strong").AllInnerTextsAsync()).ShouldBe(["Update the setting", "Check the setting"]);

        await page.GotoAsync("/schedules");
        var preview = await page.RunAndWaitForResponseAsync(() => ClickAsync(page, "Add schedule"), "**/schedules/preview");
        preview.Status.ShouldBe(200, await preview.TextAsync());
        await page.RunAndWaitForResponseAsync(() => page.Locator("dialog").GetByText("Change a setting").ClickAsync(), "**/schedules/preview");
        await WaitForProdAsync(page);

        await page.GotoAsync("/investigations");
        await ClickAsync(page, "New investigation");
        await WaitForProdAsync(page);
    }

    [Fact]
    public async Task Approvals_StrictPreset_OffersNoStandingApproval()
    {
        await using var person = await fixture.SignInWithTokenAsync(fixture.CreateTenantToken("only-prod", "otto", "operator"));

        await person.Page.GotoAsync("/approvals");

        await person.Page.GetByText("No pending approvals").WaitForAsync();
        await person.WaitUntilLoadedAsync();
        (await person.Page.GetByText("Request standing approval").CountAsync()).ShouldBe(0);
    }

    private static Task ClickAsync(IPage page, string button) => page.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();

    private static Task WaitForProdAsync(IPage page) =>
        page.Locator("option:checked", new() { HasText = "prod" }).WaitForAsync(new() { State = WaitForSelectorState.Attached });

    private async Task AddHostAsync(string token)
    {
        using var http = new HttpClient { BaseAddress = fixture.Address };
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(fixture.Hosts!.KeyFile));
        key.Headers.ContentType = new("application/octet-stream");
        (await http.PutAsync(new Uri("/api/v1/credentials/cred-web?scope=prod", UriKind.Relative), key)).EnsureSuccessStatusCode();
        var host = fixture.Hosts.All[0];
        using var added = await http.PutAsJsonAsync("/api/v1/hosts/web-1", new
        {
            address = host.Address,
            user = host.User,
            environment = "prod",
            key_credential = "cred-web",
            host_keys = new[] { host.HostKey },
            labels = new { role = "web" },
        });
        added.EnsureSuccessStatusCode();
    }
}
