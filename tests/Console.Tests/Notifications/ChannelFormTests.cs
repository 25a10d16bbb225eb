using System.Text.RegularExpressions;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Notifications;

[Collection(ConsoleCollection.Name)]
public sealed class ChannelFormTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task NotificationsPage_Admin_CanAddEditTestAndRemoveChannel()
    {
        await using var person = await fixture.SignInAsync("admin");
        // The browser logs an error for the request that this test deliberately makes invalid.
        person.IsExpectedError = error => error.Contains("/api/v1/notification-channels/", StringComparison.Ordinal);
        var page = person.Page;
        await page.GotoAsync("/notifications");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add channel" }).ClickAsync();
        var dialog = page.GetByRole(AriaRole.Dialog);
        await dialog.GetByLabel("Name", new() { Exact = true }).FillAsync("alerts");
        await dialog.GetByLabel("Webhook URL").FillAsync("hooks");
        await dialog.GetByLabel("Environments").SelectOptionAsync("prod");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        await dialog.GetByText("must be an https or http URL").WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "console-channel-form");
        await dialog.GetByLabel("Webhook URL").FillAsync(fixture.Receiver.Address + "/slack");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();

        var row = page.Locator("[data-connector=alerts]");
        await row.GetByText("in prod").WaitForAsync();
        await row.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await dialog.GetByLabel("Environments").SelectOptionAsync("staging");
        await dialog.GetByLabel("Details").SelectOptionAsync("true");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await row.GetByText("in staging").WaitForAsync();
        await row.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await Assertions.Expect(dialog.GetByLabel("Details")).ToHaveValueAsync("true");
        await dialog.GetByLabel("Webhook URL").FillAsync(fixture.Receiver.Address + "/slack-moved");
        (await PageQualityChecker.FindAccessibilityViolationsAsync(page, "'dialog'", "channel")).ShouldBeEmpty();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await row.GetByRole(AriaRole.Button, new() { Name = "Send test" }).ClickAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Send test" }).ClickAsync();
        await row.GetByText("Last delivered").WaitForAsync();
        fixture.Receiver.Requests.ShouldContain(request => request.Path == "/slack-moved");
        await PageQualityChecker.SaveScreenshotAsync(page, "console-channels");
        (await page.ContentAsync()).ShouldNotContain("/slack");
        await row.GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await dialog.GetByText(new Regex("The only channel for|Nothing depends on it", RegexOptions.None, Regex.InfiniteMatchTimeout)).WaitForAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await row.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }
}
