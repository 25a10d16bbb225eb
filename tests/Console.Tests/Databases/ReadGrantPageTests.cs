using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Databases;

[Collection(ConsoleCollection.Name)]
public sealed class ReadGrantPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Approver_GrantsAnHourOfReads_AndRevokesIt()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-").FullName;
        var policy = Path.Combine(folder, "policy.yaml");
        await File.WriteAllTextAsync(policy, "preset: team\nsettings: {read_grant_scope: command}\n");
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_POLICY__DATA"] = policy,
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
        };
        await using var installation = await RunningInstallation.StartAsync(folder, 1, 1, settings);
        await RequestReadAsync(installation);
        await using var approver = await fixture.OpenOtherInstanceAsync(new Uri(installation.Dev.Console));
        var page = approver.Page;
        await page.GotoAsync("/approvals");
        await page.Locator("[data-subject=approver]").ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Only this command" }).WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(approver, "console-grant-request")).ShouldBeEmpty();

        await page.GetByRole(AriaRole.Button, new() { Name = "Approve for 1 hour" }).ClickAsync();

        var grants = page.GetByRole(AriaRole.Region, new() { Name = "Grants" });
        await grants.GetByText("on shop").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(approver, "console-grants")).ShouldBeEmpty();
        await grants.GetByRole(AriaRole.Button, new() { Name = "Revoke" }).ClickAsync();
        await grants.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    // The query need not succeed, so the fixture's receiver stands in for the database.
    private async Task RequestReadAsync(RunningInstallation installation)
    {
        using var admin = installation.CreateClient("admin");
        using var password = new ByteArrayContent("not a password"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        (await admin.PutAsync(new Uri("/api/v1/credentials/cred-db?scope=prod", UriKind.Relative), password)).EnsureSuccessStatusCode();
        var database = new { environment = "prod", url = $"postgresql://{fixture.Receiver.Target}/shop", read_credential = "cred-db" };
        (await admin.PutAsJsonAsync("/api/v1/databases/shop", database)).EnsureSuccessStatusCode();
        using var requester = installation.CreateClient();
        (await requester.PostAsJsonAsync("/api/v1/commands", new { command = "SELECT 1", database = "shop" })).EnsureSuccessStatusCode();
    }
}
