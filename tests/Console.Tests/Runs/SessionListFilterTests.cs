using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>Verifies that the run list keeps its filters in the URL, so that a shared link shows the same runs.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class SessionListFilterTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Filters_EachFilter_NarrowsListAndUpdatesUrl()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7101", "/srv");
        using var operatorClient = fixture.Installation.CreateClient("operator");
        await ConsoleTestRunbooks.StartSessionAsync(operatorClient, "rb-lines", "INC-7102");
        await using var person = await fixture.SignInAsync("viewer");
        await person.Page.GotoAsync("/executions?show=all");

        await person.Page.GetByLabel("Command, target or ticket").FillAsync("inc-710");
        await AssertListedTicketsAsync(person, ["INC-7101", "INC-7102"], "text=inc-710");
        var runbook = person.Page.GetByRole(AriaRole.Combobox, new() { Name = "Runbook", Exact = true });
        await runbook.FillAsync("on a volume");
        await person.Page.GetByRole(AriaRole.Option, new() { Name = "Free space on a volume" }).ClickAsync();
        await AssertListedTicketsAsync(person, ["INC-7101"], "runbook=rb-volume");
        await runbook.FocusAsync();
        await person.Page.GetByRole(AriaRole.Option, new() { Name = "Any runbook" }).ClickAsync();
        await person.Page.GetByLabel("Started by").SelectOptionAsync("operator");
        await AssertListedTicketsAsync(person, ["INC-7101", "INC-7102"], "by=operator");
        await person.Page.GetByLabel("Trigger").SelectOptionAsync("schedule");
        await AssertListedTicketsAsync(person, [], "source=schedule");
        await person.Page.GetByLabel("Trigger").SelectOptionAsync("person");
        await AssertListedTicketsAsync(person, ["INC-7101", "INC-7102"], "source=person");
        await person.Page.GetByLabel("Time range").SelectOptionAsync("yesterday");
        await AssertListedTicketsAsync(person, [], "when=yesterday");
    }

    [Fact]
    public async Task TextFilter_RunbookTitle_MatchesSessions()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7131", "/srv");
        await using var person = await fixture.SignInAsync("viewer");

        await person.Page.GotoAsync("/executions?ticket=INC-7131&text=space+ON+a+vol");

        await AssertListedTicketsAsync(person, ["INC-7131"], "text=space");
    }

    [Fact]
    public async Task TextFilter_TooLong_ShowsErrorInListAndChart()
    {
        await using var person = await fixture.SignInAsync("viewer");
        person.IsExpectedError = error => error.Contains("400 (Bad Request)", StringComparison.Ordinal);

        await person.Page.GotoAsync("/executions?text=" + new string('x', 600));

        await person.Page.GetByText("Text must have at most 256 characters").WaitForAsync();
        await person.Page.GetByRole(AriaRole.Region, new() { Name = "Runs over time" }).GetByText("Could not load run counts.").WaitForAsync();
    }

    [Fact]
    public async Task Filters_InUrl_AreAppliedOnLoad()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7111", "/srv");
        await using var person = await fixture.SignInAsync("viewer");
        var today = DateTime.UtcNow.ToString("yyyy-MM-dd");

        await person.Page.GotoAsync($"/executions?text=INC-7111&by=operator&runbook={VolumeRunbook.Id}&when=range&from={today}");

        await AssertListedTicketsAsync(person, ["INC-7111"], "when=range");
        (await person.Page.GetByLabel("Started by").InputValueAsync()).ShouldBe("operator");
        (await person.Page.GetByLabel("From").InputValueAsync()).ShouldBe(today);
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Clear filters" }).ClickAsync();
        (await person.Page.GetByLabel("Command, target or ticket").InputValueAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Chart_DragWithMouse_SetsTimeRangeFilter()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7121", "/srv");
        await using var person = await fixture.SignInAsync("viewer");
        var page = person.Page;
        await page.GotoAsync("/executions?text=INC-7121");
        var slider = page.GetByRole(AriaRole.Slider, new() { Name = "Select a period" });
        await slider.WaitForAsync();

        // Select the days before today, which have no matching runs.
        await DragAcrossAsync(page, slider, 0, 0.8f);
        await AssertListedTicketsAsync(person, [], "when=range");
        await page.GetByRole(AriaRole.Button, new() { Name = "Clear time range" }).ClickAsync();
        await AssertListedTicketsAsync(person, ["INC-7121"], "text=INC-7121");
        page.Url.ShouldNotContain("when=");

        await DragAcrossAsync(page, slider, 0.5f, 1);
        await AssertListedTicketsAsync(person, ["INC-7121"], "when=range");
    }

    /// <summary>The page must not treat the drag as a scroll gesture.</summary>
    [Fact]
    public async Task Chart_DragWithTouch_SetsTimeRangeFilter()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7122", "/srv");
        await using var person = await fixture.SignInAsync("viewer", width: 390, height: 844);
        var page = person.Page;
        await page.GotoAsync("/executions?text=INC-7122");
        var slider = page.GetByRole(AriaRole.Slider, new() { Name = "Select a period" });
        await slider.WaitForAsync();
        await AssertListedTicketsAsync(person, ["INC-7122"], "text=INC-7122");
        var devTools = await page.Context.NewCDPSessionAsync(page);
        await devTools.SendAsync("Emulation.setTouchEmulationEnabled", new() { ["enabled"] = true });
        var box = (await slider.BoundingBoxAsync())!;

        await SendTouchEventAsync("touchStart", 0.02f);
        foreach (var position in new[] { 0.2f, 0.4f, 0.6f, 0.8f }) await SendTouchEventAsync("touchMove", position);
        await SendTouchEventAsync("touchEnd", null);

        await AssertListedTicketsAsync(person, [], "when=range");

        Task SendTouchEventAsync(string type, float? position) => devTools.SendAsync("Input.dispatchTouchEvent", new()
        {
            ["type"] = type,
            ["touchPoints"] = position is { } fraction ? new[] { new { x = box.X + fraction * box.Width, y = box.Y + box.Height / 2 } } : [],
        });
    }

    private static async Task DragAcrossAsync(IPage page, ILocator slider, float from, float to)
    {
        var box = (await slider.BoundingBoxAsync())!;
        var y = box.Y + box.Height / 2;
        await page.Mouse.MoveAsync(box.X + 1 + from * (box.Width - 2), y);
        await page.Mouse.DownAsync();
        await page.Mouse.MoveAsync(box.X + 1 + to * (box.Width - 2), y, new() { Steps = 3 });
        await page.Mouse.UpAsync();
    }

    private static async Task AssertListedTicketsAsync(BrowserUser person, string[] tickets, string expectedQuery)
    {
        var rows = person.Page.Locator("[data-session] .row-link");
        if (tickets.Length == 0) await person.Page.GetByText("No runs match these filters").WaitForAsync();
        foreach (var ticket in tickets) await rows.GetByText(ticket, new() { Exact = true }).WaitForAsync();
        await Assertions.Expect(rows).ToHaveCountAsync(tickets.Length);
        person.Page.Url.ShouldContain(expectedQuery);
    }
}
