using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Schedules;

/// <summary>Tests the schedule pages: the live preview of run times, and the actions on a saved schedule.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class SchedulePageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task SchedulesPage_Operator_CanPreviewAddPauseAndRemove()
    {
        await using var person = await fixture.SignInAsync("operator");
        // The browser logs an error for the request that this test deliberately makes invalid.
        person.IsExpectedError = error => error.Contains("/api/v1/schedules/", StringComparison.Ordinal);
        var page = person.Page;
        await page.GotoAsync("/schedules");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add schedule" }).ClickAsync();
        var dialog = page.GetByRole(AriaRole.Dialog);
        await dialog.GetByLabel("Name", new() { Exact = true }).FillAsync("counting");
        // The list shows only the first 20 runbooks, and other tests add their own.
        await dialog.GetByPlaceholder("Search runbooks").FillAsync("rb-lines");
        await dialog.Locator("[data-runbook=rb-lines]").ClickAsync();
        await dialog.GetByLabel("Cron expression").FillAsync("0 3 31 2 *");
        await dialog.GetByText("does not match any date").WaitForAsync();
        await dialog.GetByLabel("Cron expression").FillAsync("30 4 1 1 *");
        await dialog.Locator(".dates li").Filter(new() { HasText = "-01-01 04:30:00" }).First.WaitForAsync();
        await dialog.GetByText("Runs start in dev without approval.").WaitForAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();

        await page.GetByRole(AriaRole.Heading, new() { Name = "counting" }).WaitForAsync();
        await page.GetByText("Nobody is notified if a run fails.").WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "console-schedule");
        await page.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await dialog.GetByLabel("Reason").FillAsync("nothing to count");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await page.GetByText("nothing to count").WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Remove" }).ClickAsync();
        await page.GetByRole(AriaRole.Heading, new() { Name = "Schedules", Exact = true }).WaitForAsync();
        await person.WaitUntilLoadedAsync();
        (await page.GetByText("counting", new() { Exact = true }).CountAsync()).ShouldBe(0);
    }

    [Fact]
    public async Task Health_RunWaitsForApproval_SaysThatItBlocksLaterRuns()
    {
        using var http = fixture.Installation.CreateClient("operator");
        var address = new Uri("/api/v1/schedules/gated", UriKind.Relative);
        using var saved = await http.PutAsJsonAsync(address, new { runbook_id = "rb-gated", environment_profile = "dev-flex", cron = "30 4 1 1 *" });
        saved.IsSuccessStatusCode.ShouldBeTrue(await saved.Content.ReadAsStringAsync());
        await using var person = await fixture.SignInAsync("operator");
        await person.Page.GotoAsync("/schedules?name=gated");
        var health = person.Page.GetByRole(AriaRole.Region, new() { Name = "Health" });
        await health.GetByText("No recent runs").WaitForAsync();

        using var started = await http.PostAsJsonAsync($"{address}/run", new { });

        await health.GetByText("is waiting for approval. Later runs are skipped").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(person, "console-schedule-blocked")).ShouldBeEmpty();
        await person.Page.GotoAsync("about:blank");
        using var removed = await http.DeleteAsync(address);
    }
}
