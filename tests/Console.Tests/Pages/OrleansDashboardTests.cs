using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests opening the Orleans dashboard from the console as an administrator.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class OrleansDashboardTests(ConsoleFixture console)
{
    [Fact]
    public async Task Administrator_OpensTheDashboardFromOperations_ItShowsTheCluster()
    {
        await using var admin = await console.SignIn("admin");
        await admin.Page.GotoAsync("/settings");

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
    public async Task Operator_SeesNoButton()
    {
        await using var somebody = await console.SignIn("operator");
        await somebody.Page.GotoAsync("/settings");
        await somebody.Page.GetByRole(AriaRole.Heading, new() { Name = "Feature flags" }).WaitForAsync();

        (await somebody.Page.GetByRole(AriaRole.Button, new() { Name = "Open dashboard" }).CountAsync()).ShouldBe(0);
    }
}
