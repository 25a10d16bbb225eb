using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

[Collection(ConsoleCollection.Name)]
public sealed class SpecificationTourTests(ConsoleFixture fixture)
{
    [Fact]
    [CoveredBy(
        "RetryDecisionTests.FailedDelivery_DeferredAndThenAccepted_IsSentOnce",
        "HandoffPageTests.Handoff_OpenedFromPalette_ShowsTheApiResponse",
        "WatchAndApproveTests.Session_ApprovedByAnotherUser_CompletesInBothBrowsers")]
    public async Task FreshInstance_WithSampleData_CompletesTheThreeWorkflows()
    {
        await using var installation = await RunningInstallation.StartAsync();
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        await SetupProgramRunner.RunAsync("/", "env", $"CAVRA_DATA={installation.Data.Root}", "dotnet", cli, "demo", "history", "--runs", "1");
        await using var person = await SignInAsync(installation, "operator");
        await using var approver = await SignInAsync(installation, "approver");

        await OpenFromPaletteAsync(person, "worker health");
        await ClickAsync(person, "Plan Audit Retry");
        await person.Page.GetByText("1 due later").WaitForAsync();
        await person.Page.RunAndWaitForResponseAsync(() => ClickAsync(person, "Run Audit Worker"), "**/worker-run");
        await ClickAsync(person, "Send Worker Alert");
        await ClickAsync(person, "Send");
        await person.Page.GetByText("Alert sent.").WaitForAsync();
        await ClickAsync(person, "Ack Retry");
        await person.Page.GetByRole(AriaRole.Dialog).GetByLabel("Reason").FillAsync("The receiver is back.");
        await ClickAsync(person, "Accept");
        await person.Page.GetByText("1 retry accepted").WaitForAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Review the evidence" }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Row).Filter(new() { HasText = "Ack audit worker health" }).WaitForAsync();
        await person.Page.ReloadAsync();
        await person.WaitUntilLoadedAsync();
        (await PageQualityChecker.FindProblemsAsync(person, "console-retry-steps")).ShouldBeEmpty();

        await OpenFromPaletteAsync(person, "handoff");
        await person.Page.GetByText("CAVRA API", new() { Exact = true }).WaitForAsync();
        (await person.Page.GetByLabel("Response JSON").InnerTextAsync()).ShouldContain("billing_monitoring");

        using var admin = installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(
            admin, "rb-tour", "runbook_id: rb-tour\ntitle: Tour\nenvironments: [dev]\nsteps: [{command: [echo, toured], critical: true}]");
        var run = await person.StartSessionAsync("rb-tour", "TOUR-1");
        await approver.Page.GotoAsync($"/executions/{run}");
        await ClickAsync(approver, "Approve");
        await person.WaitForStateAsync("Completed");
    }

    private static Task ClickAsync(BrowserUser person, string button) =>
        person.Page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    private static async Task OpenFromPaletteAsync(BrowserUser person, string text)
    {
        await person.Page.Keyboard.PressAsync("Control+k");
        await person.Page.Keyboard.TypeAsync(text);
        await person.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Option, new() { Name = text }).First.ClickAsync();
    }

    private async Task<BrowserUser> SignInAsync(RunningInstallation installation, string subject)
    {
        var user = await fixture.OpenOtherInstanceAsync(new(installation.Dev.Console));
        await user.Page.GotoAsync("/");
        await user.Page.Locator($"[data-subject={subject}]").ClickAsync();
        await user.Page.GetByRole(AriaRole.Navigation, new() { Name = "Main" }).WaitForAsync();
        return user;
    }
}
