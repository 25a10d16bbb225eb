using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests opening the Orleans dashboard from the console as an administrator.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class OrleansDashboardTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task OpenDashboard_Admin_ShowsCluster()
    {
        await using var admin = await fixture.SignInAsync("admin");
        await admin.Page.GotoAsync("/operations");

        var dashboard = await admin.Page.Context.RunAndWaitForPageAsync(
            () => admin.Page.GetByRole(AriaRole.Button, new() { Name = "Open dashboard" }).ClickAsync());
        // The new page is blank until the dashboard's URL is known.
        await dashboard.GetByText("Total Activations").First.WaitForAsync();
        var problems = new List<string>();
        dashboard.Console += (_, message) =>
        {
            if (message.Type == "error") problems.Add(message.Text);
        };

        await dashboard.ReloadAsync();
        await dashboard.GetByText("Total Activations").First.WaitForAsync();
        await dashboard.GetByText("Methods with Most Calls").First.WaitForAsync();
        if (Environment.GetEnvironmentVariable("CAVRA_PICTURES") is { Length: > 0 } folder)
            await dashboard.ScreenshotAsync(new() { Path = Path.Combine(folder, "orleans-dashboard.png") });
        problems.ShouldBeEmpty();
    }

    [Fact]
    public async Task OpenDashboard_Operator_ButtonIsHidden()
    {
        await using var user = await fixture.SignInAsync("operator");
        await user.Page.GotoAsync("/operations");
        await user.Page.GetByRole(AriaRole.Heading, new() { Name = "Feature flags" }).WaitForAsync();

        (await user.Page.GetByRole(AriaRole.Button, new() { Name = "Open dashboard" }).CountAsync()).ShouldBe(0);
    }
}
