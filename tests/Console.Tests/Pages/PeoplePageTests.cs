using System.Diagnostics;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Manages built-in users with one admin at the real CLI, and the other in the console.</summary>
[Collection(BrowserCollection.Name)]
public sealed class PeoplePageTests(ChromiumFixture browser, ITestOutputHelper log)
{
    [Fact]
    public async Task TwoAdmins_AtCliAndConsole_InviteEditAndDisablePeople()
    {
        Assert.SkipUnless(NightlyRun.IsActive, "Starts its own server. Set CAVRA_NIGHTLY=1.");
        var url = new Uri($"http://localhost:{NginxServer.FindFreePort()}");
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, new Dictionary<string, string>
        {
            ["CAVRA_BUILT_IN_ACCOUNTS"] = "true",
            ["CAVRA_ADMIN_TENANT"] = "main",
            ["CAVRA_PUBLIC_URL"] = url.AbsoluteUri,
            ["CAVRA_API_PORT"] = $"{url.Port}",
        });
        string? token = null;
        using var ada = new AccountBrowser(url.GetLeftPart(UriPartial.Authority));
        await ada.EnrollAsync((await RunCliAsync("recover ada@example.com --admin -r test")).Trim());
        token = await ada.GetConsoleTokenAsync();
        await using var ben = await browser.OpenContextAsync(url);
        var page = ben.Page;
        var dialog = page.GetByRole(AriaRole.Dialog);
        await RunCliAsync("invite carol@example.com --role operator,approver --group dba");
        await page.GotoAsync((await RunCliAsync("recover ben@example.com --admin -r test")).Trim());
        await page.GetByLabel("One-time code").FillAsync(new AuthenticatorApp(await page.Locator("#secret").InnerTextAsync()).GetNextCode());
        await page.GetByLabel("Password").FillAsync(ada.Password);
        await page.GetByText("Save password").ClickAsync();
        await ben.WaitUntilLoadedAsync();

        await page.GotoAsync("/people");
        (await RunCliAsync("invite dan@example.com --display-name Daniel")).ShouldContain("/auth/invite#");
        await page.Locator("[data-user^=dan]").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(ben, "People")).ShouldBeEmpty();
        await ClickAsync(page.Locator("[data-proposal]"), "Accept");
        await ClickAsync(dialog, "Accept");
        var link = await dialog.Locator(".secret code").InnerTextAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "Invitation");
        (await ada.OpenInvitationAsync(link)).Expect(200).Text.ShouldContain("carol@example.com");
        await ClickAsync(dialog, "Done");

        await ManageAsync("dan", "Edit roles and groups");
        await dialog.GetByLabel("approver").CheckAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "Edit user");
        await ClickAsync(dialog, "Save");
        var proposal = await page.Locator("[data-proposal]").GetAttributeAsync("data-proposal");
        (await RunCliAsync("proposal accept " + proposal)).ShouldContain("/auth/invite#");

        await ManageAsync("carol", "Disable");
        await dialog.GetByRole(AriaRole.Textbox).FillAsync("left the team");
        await ClickAsync(dialog, "Disable");
        await page.Locator("[data-user^=carol] .chip", new() { HasText = "Disabled" }).WaitForAsync();
        await RunCliAsync("edit dan@example.com --remove-role operator");
        (await RunCliAsync("list")).ShouldMatch(@"carol.* disabled .*\ndan.* invited +approver");

        static Task ClickAsync(ILocator parent, string name) => parent.GetByRole(AriaRole.Button, new() { Name = name }).ClickAsync();

        async Task ManageAsync(string user, string action)
        {
            await ClickAsync(page.Locator($"[data-user^={user}]"), "Manage");
            await page.GetByRole(AriaRole.Menuitem, new() { Name = action }).ClickAsync();
        }

        async Task<string> RunCliAsync(string arguments)
        {
            var program = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
            using var cli = Process.Start(new ProcessStartInfo("dotnet", [program, "user", .. arguments.Split(' ')])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["CAVRA_DATA"] = installation.Data.Root, ["CAVRA_API"] = url.AbsoluteUri, ["CAVRA_TOKEN"] = token },
            })!;
            var output = await cli.StandardOutput.ReadToEndAsync().WaitAsync(BrowserUser.WaitTimeout);
            log.WriteLine($"cavra user {arguments}\n{output}{await cli.StandardError.ReadToEndAsync()}");
            await cli.WaitForExitAsync();
            cli.ExitCode.ShouldBe(0, arguments);
            return output;
        }
    }
}
