using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Hosts;

/// <summary>Tests the host inventory page, and how hosts are shown before a run starts.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleInventoryTests(ConsoleFixture fixture)
{
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGaXcobsqlOEImz3ZIX6CvIlaIeMgLn3yqN7E1Y4viJh";

    [Fact]
    public async Task HostsPage_Admin_CanAddAndRemoveHostWithFieldValidation()
    {
        await using var admin = await fixture.SignInAsync("admin");
        // The browser logs an error for the request that this test deliberately makes invalid.
        admin.IsExpectedError = error => error.Contains("/api/v1/hosts/", StringComparison.Ordinal);
        var page = admin.Page;
        await page.GotoAsync("/hosts");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add host" }).ClickAsync();
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("added-1");
        await page.GetByLabel("Labels (optional)").FillAsync("role=added");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        var user = page.GetByLabel("User", new() { Exact = true });
        await page.Locator("[aria-invalid=true]").WaitForAsync();
        (await user.GetAttributeAsync("aria-invalid")).ShouldBe("true");
        await user.FillAsync("deploy");
        await page.Keyboard.PressAsync("Enter");

        await page.GetByRole(AriaRole.Heading, new() { Name = "added-1" }).WaitForAsync();
        await page.GetByText("deploy@added-1, port 22").WaitForAsync();
        await page.GetByText("no host key").WaitForAsync();
        using var client = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(client, "rb-added", "runbook_id: rb-added\ntitle: Added\nhosts: added-1\nsteps: [{command: [uptime]}]");
        await page.GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByText("runbook rb-added").WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "console-remove-host");
        (await PageQualityChecker.FindAccessibilityViolationsAsync(page, "'dialog'", "console-remove-host")).ShouldBeEmpty();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await page.GetByRole(AriaRole.Heading, new() { Name = "Hosts", Exact = true }).WaitForAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "added-1" }).WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    [Fact]
    public async Task RunbookSearch_ByHostName_LeadsToPlanListingHosts()
    {
        using var client = fixture.Installation.CreateClient("admin");
        using var key = new ByteArrayContent("a private key\n"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        using var stored = await client.PutAsync(new Uri("/api/v1/credentials/cred-planned?scope=dev", UriKind.Relative), key);
        stored.IsSuccessStatusCode.ShouldBeTrue(await stored.Content.ReadAsStringAsync());
        foreach (var name in new[] { "planned-1", "planned-2" })
        {
            var host = new
            {
                address = "localhost",
                user = "deploy",
                environment = "dev",
                key_credential = "cred-planned",
                host_keys = new[] { HostKey },
                labels = new { role = "planned" },
            };
            using var response = await client.PutAsJsonAsync(new Uri($"/api/v1/hosts/{name}", UriKind.Relative), host);
            response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        }

        await ConsoleTestRunbooks.SaveRunbookAsync(client, "rb-on-hosts", """
            runbook_id: rb-on-hosts
            title: Restart on every host
            owner: sre
            environments: [dev]
            hosts: "role=planned"
            steps:
              - {name: Restart, command: [service, web, restart], critical: true}
            """);
        await using var person = await fixture.SignInAsync("operator");
        await person.Page.GotoAsync("/runbooks");
        await person.Page.GetByLabel("Search runbooks").FillAsync("restart on planned-1");
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Restart on every host", Exact = true }).WaitForAsync();
        await person.Page.Keyboard.PressAsync("Control+k");
        await person.Page.Keyboard.TypeAsync("restart planned-1");
        await person.Page.GetByRole(AriaRole.Option, new() { Name = "Start Restart on every host" }).ClickAsync();

        await person.Page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("INC-6001");
        await person.Page.GetByText("2 hosts over SSH (no sandbox): planned-1 (deploy@localhost), planned-2 (deploy@localhost)").WaitForAsync();
        await person.Page.GotoAsync("/hosts/planned-1");
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Start Restart on every host on planned-1" }).ClickAsync();
        await person.Page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("INC-6001");
        await person.Page.GetByText("2 hosts over SSH (no sandbox): planned-1 (deploy@localhost), planned-2 (deploy@localhost)").WaitForAsync();
        person.Page.Url.ShouldContain("hosts=planned-1");
    }
}
