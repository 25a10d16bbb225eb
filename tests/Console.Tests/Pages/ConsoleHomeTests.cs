using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Jobs;
using Cavra.Actors.ConsoleTests.Runs;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests the home page, which shows pinned runbooks and the results of recent days.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleHomeTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Home_PinnedRunbook_IsListedFirstAfterReload()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await using var person = await fixture.SignInAsync("operator2");
        var page = person.Page;
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        // Find the runbook for an alert by searching for a few of its words.
        await page.GetByLabel("Search runbooks").FillAsync("space volume sre");
        await page.GetByRole(AriaRole.Region, new() { Name = "Start a runbook" })
            .GetByRole(AriaRole.Link, new() { Name = "Free space on a volume", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Heading, new() { Name = "Free space on a volume" }).WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(1);
        await page.GetByRole(AriaRole.Button, new() { Name = "Pin Free space on a volume" }).ClickAsync();

        await page.GotoAsync("/");
        await Assertions.Expect(page.Locator(".quick-start li").First).ToContainTextAsync("Free space on a volume");
        var pin = page.GetByRole(AriaRole.Button, new() { Name = "Pin Free space on a volume", Pressed = true });
        await pin.ClickAsync();
        await pin.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    [Fact]
    public async Task Home_RepositorySyncFails_ListsItAsBlockedWithLink()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        var source = new Uri("/api/v1/sources/ops-gone", UriKind.Relative);
        using var put = await admin.PutAsJsonAsync(source, new { url = "https://127.0.0.1:1/ops.git" });
        put.IsSuccessStatusCode.ShouldBeTrue(await put.Content.ReadAsStringAsync());
        try
        {
            await using var person = await fixture.SignInAsync("viewer");
            await person.Page.GotoAsync("/");
            var line = person.Page.GetByRole(AriaRole.Region, new() { Name = "Blocked" })
                .GetByRole(AriaRole.Listitem).Filter(new() { HasText = "ops-gone" });
            await line.GetByText("Repository sync failed").WaitForAsync();
            await line.GetByRole(AriaRole.Link).ClickAsync();
            await person.Page.GetByRole(AriaRole.Heading, new() { Name = "ops-gone" }).WaitForAsync();
        }
        finally
        {
            using var removed = await admin.DeleteAsync(source);
        }
    }

    [Fact]
    public async Task Home_FailuresWithSameReason_AreGroupedUntilDismissed()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-8211", "/srv/seen", code: 3);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-8212", "/srv/seen", code: 3);
        await using var person = await fixture.SignInAsync("operator2");
        await person.Page.GotoAsync("/");
        var failed = person.Page.GetByRole(AriaRole.Region, new() { Name = "Failed" });
        var line = failed.GetByRole(AriaRole.Listitem).Filter(new() { HasText = "no space left on /srv/seen" });
        await line.GetByText("2 times").WaitForAsync();

        await line.GetByRole(AriaRole.Button, new() { Name = "Dismiss" }).ClickAsync();

        await line.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await person.Page.ReloadAsync();
        await person.WaitUntilLoadedAsync();
        (await line.CountAsync()).ShouldBe(0, "it was seen");
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-8213", "/srv/seen", code: 3);
        await line.GetByText("3 times").WaitForAsync();
    }

    [Fact]
    public async Task Home_OldFailure_StaysUntilALaterRunResolvesIt()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-8221", "/srv/old", code: 3);
        await using var person = await fixture.SignInAsync("operator2");
        await person.Page.Clock.SetSystemTimeAsync(DateTime.UtcNow.AddDays(10));
        await person.Page.GotoAsync("/");
        var failure = person.Page.GetByRole(AriaRole.Region, new() { Name = "Failed" }).GetByText("no space left on /srv/old");
        await failure.WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(person.Page, "console-home-failure");

        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-8221", "/srv/old");

        await failure.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    [Fact]
    public async Task Home_PausedSession_IsListedAsBlockedAndResumesInTwoClicks()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var run = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-undo", "INC-8214");
        using var paused = await operators.PostAsJsonAsync($"/api/v1/executions/{run}/pause", new { reason = "until the backup has ended" });
        paused.IsSuccessStatusCode.ShouldBeTrue(await paused.Content.ReadAsStringAsync());
        await using var person = await fixture.SignInAsync("operator2");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);
        var blocked = person.Page.GetByRole(AriaRole.Region, new() { Name = "Blocked" });
        await blocked.GetByText("until the backup has ended").WaitForAsync();

        await blocked.GetByRole(AriaRole.Button, new() { Name = "Resume: INC-8214" }).ClickAsync();
        await person.Page.Keyboard.TypeAsync("the backup has ended");
        await clicks.ConfirmDialogAsync("Resume");

        await blocked.GetByText("INC-8214").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        (await clicks.GetCountAsync()).ShouldBe(2);
    }

    [Fact]
    public async Task Home_SelectTodayInChart_OpensTodaysSessions()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-8201", "/srv", code: 3);
        await using var person = await fixture.SignInAsync("viewer");
        await person.Page.GotoAsync("/");
        var days = person.Page.GetByRole(AriaRole.Slider, new() { Name = "Runs per day over the last 14 days" });

        await days.PressAsync("End");
        (await days.GetAttributeAsync("aria-valuetext"))!.ShouldContain("failed");
        await days.PressAsync("Enter");

        await person.Page.GetByRole(AriaRole.Heading, new() { Name = "Runs", Exact = true }).WaitForAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "INC-8201", Exact = true }).WaitForAsync();
        person.Page.Url.ShouldContain($"when=range&from={DateTime.UtcNow:yyyy-MM-dd}");
    }

    [Fact]
    public async Task SetupChecklist_NewTenant_OpensFormsAndDisappearsWhenDone()
    {
        var token = fixture.CreateTenantToken("setup", "sam", "admin", "operator", "auditor");
        await using var admin = await fixture.SignInWithTokenAsync(token);
        var checklist = admin.Page.GetByRole(AriaRole.Region, new() { Name = "Set up Cavra" });
        var preset = checklist.GetByRole(AriaRole.Button, new() { Name = "Choose a policy preset" });
        (await preset.InnerTextAsync()).ShouldNotContain("Done");
        (await admin.Page.Locator(".navigation li a").CountAsync()).ShouldBe(8);
        (await PageQualityChecker.FindProblemsAsync(admin, "console-setup")).ShouldBeEmpty();

        await preset.ClickAsync();
        await admin.Page.GetByRole(AriaRole.Button, new() { Name = "Use team" }).ClickAsync();
        await admin.Page.GetByRole(AriaRole.Button, new() { Name = "Use preset" }).ClickAsync();

        await preset.GetByText("Done").WaitForAsync();
        await admin.Page.ReloadAsync();
        await checklist.GetByRole(AriaRole.Button, new() { Name = "Add a target" }).ClickAsync();
        await admin.Page.GetByRole(AriaRole.Button, new() { Name = "Add host" }).ClickAsync();
        await admin.Page.GetByRole(AriaRole.Dialog, new() { Name = "Add host" }).WaitForAsync();
        await AddTargetAndColleagueAsync(token);
        await admin.Page.ReloadAsync();

        var dialog = admin.Page.GetByRole(AriaRole.Dialog);
        // The instance's webhook counts as a channel.
        await checklist.GetByText("4 of 5 done").WaitForAsync();
        await checklist.GetByRole(AriaRole.Button, new() { Name = "Run a first command" }).ClickAsync();
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Run (read-only)" }).ClickAsync();

        await admin.Page.Locator(".setup-tasks").WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    private async Task AddTargetAndColleagueAsync(string adminToken)
    {
        using var http = new HttpClient { BaseAddress = fixture.Address };
        http.DefaultRequestHeaders.Authorization = new("Bearer", fixture.CreateTenantToken("setup", "anna", "approver"));
        await http.GetStringAsync(new Uri("/api/v1/approvals", UriKind.Relative));
        http.DefaultRequestHeaders.Authorization = new("Bearer", adminToken);
        await LargeRolloutSeeder.ImportHostsAsync(http, 1);
    }
}
