using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>Verifies that the run list keeps its filters in the URL, so that a shared link shows the same runs.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class FilterTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task EachFilter_LeavesWhatFits_AndStandsInTheAddress()
    {
        await VolumeRunbook.Put(fixture);
        await VolumeRunbook.Run(fixture, "INC-7101", "/srv");
        using var admin = fixture.Installation.Client("operator");
        await Samples.Start(admin, "rb-lines", "INC-7102");
        await using var person = await fixture.SignIn("viewer");
        await person.Page.GotoAsync("/executions");

        await person.Page.GetByLabel("Ticket, runbook or user").FillAsync("inc-710");
        await Sees(person, ["INC-7101", "INC-7102"], "text=inc-710");
        var runbook = person.Page.GetByRole(AriaRole.Combobox, new() { Name = "Runbook", Exact = true });
        await runbook.FillAsync("on a volume");
        await person.Page.GetByRole(AriaRole.Option, new() { Name = "Free space on a volume" }).ClickAsync();
        await Sees(person, ["INC-7101"], "runbook=rb-volume");
        await runbook.FocusAsync();
        await person.Page.GetByRole(AriaRole.Option, new() { Name = "Any runbook" }).ClickAsync();
        await person.Page.GetByLabel("Started by").SelectOptionAsync("operator");
        await Sees(person, ["INC-7101", "INC-7102"], "by=operator");
        await person.Page.GetByLabel("Trigger").SelectOptionAsync("schedule");
        await Sees(person, [], "source=schedule");
        await person.Page.GetByLabel("Trigger").SelectOptionAsync("person");
        await Sees(person, ["INC-7101", "INC-7102"], "source=person");
        await person.Page.GetByLabel("Time range").SelectOptionAsync("yesterday");
        await Sees(person, [], "when=yesterday");
    }

    [Fact]
    public async Task TitleOfTheRows_FindsThem()
    {
        await VolumeRunbook.Put(fixture);
        await VolumeRunbook.Run(fixture, "INC-7131", "/srv");
        await using var person = await fixture.SignIn("viewer");

        await person.Page.GotoAsync("/executions?ticket=INC-7131&text=space+ON+a+vol");

        await Sees(person, ["INC-7131"], "text=space");
    }

    [Fact]
    public async Task TooLongAText_IsSaidToBe_AndTheChartDoesNotWaitForIt()
    {
        await using var person = await fixture.SignIn("viewer");
        person.Expected = complaint => complaint.Contains("400 (Bad Request)", StringComparison.Ordinal);

        await person.Page.GotoAsync("/executions?text=" + new string('x', 600));

        await person.Page.GetByText("Text must have at most 256 characters").WaitForAsync();
        await person.Page.GetByRole(AriaRole.Region, new() { Name = "Runs over time" }).GetByText("Could not load run counts.").WaitForAsync();
    }

    [Fact]
    public async Task AnAddressWithFilters_OpensTheListWithThem()
    {
        await VolumeRunbook.Put(fixture);
        await VolumeRunbook.Run(fixture, "INC-7111", "/srv");
        await using var person = await fixture.SignIn("viewer");
        var today = DateTime.UtcNow.ToString("yyyy-MM-dd");

        await person.Page.GotoAsync($"/executions?text=INC-7111&by=operator&runbook={VolumeRunbook.Id}&when=range&from={today}");

        await Sees(person, ["INC-7111"], "when=range");
        (await person.Page.GetByLabel("Started by").InputValueAsync()).ShouldBe("operator");
        (await person.Page.GetByLabel("From").InputValueAsync()).ShouldBe(today);
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Clear filters" }).ClickAsync();
        (await person.Page.GetByLabel("Ticket, runbook or user").InputValueAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task ARangeDraggedOverTheBars_BecomesTheFilter()
    {
        await VolumeRunbook.Put(fixture);
        await VolumeRunbook.Run(fixture, "INC-7121", "/srv");
        await using var person = await fixture.SignIn("viewer");
        var page = person.Page;
        await page.GotoAsync("/executions?text=INC-7121");
        var lane = page.GetByRole(AriaRole.Slider, new() { Name = "Select a period" });
        await lane.WaitForAsync();

        // Select the days before today, which have no matching runs.
        await Drag(page, lane, 0, 0.8f);
        await Sees(person, [], "when=range");
        await page.GetByRole(AriaRole.Button, new() { Name = "Clear time range" }).ClickAsync();
        await Sees(person, ["INC-7121"], "text=INC-7121");
        page.Url.ShouldNotContain("when=");

        await Drag(page, lane, 0.5f, 1);
        await Sees(person, ["INC-7121"], "when=range");
    }

    /// <summary>The page must not treat the drag as a scroll gesture.</summary>
    [Fact]
    public async Task ARangeDraggedByTouch_BecomesTheFilter()
    {
        await VolumeRunbook.Put(fixture);
        await VolumeRunbook.Run(fixture, "INC-7122", "/srv");
        await using var person = await fixture.SignIn("viewer", width: 390, height: 844);
        var page = person.Page;
        await page.GotoAsync("/executions?text=INC-7122");
        var lane = page.GetByRole(AriaRole.Slider, new() { Name = "Select a period" });
        await lane.WaitForAsync();
        await Sees(person, ["INC-7122"], "text=INC-7122");
        var finger = await page.Context.NewCDPSessionAsync(page);
        await finger.SendAsync("Emulation.setTouchEmulationEnabled", new() { ["enabled"] = true });
        var box = (await lane.BoundingBoxAsync())!;

        await Touch("touchStart", 0.02f);
        foreach (var at in new[] { 0.2f, 0.4f, 0.6f, 0.8f }) await Touch("touchMove", at);
        await Touch("touchEnd", null);

        await Sees(person, [], "when=range");

        Task Touch(string type, float? at) => finger.SendAsync("Input.dispatchTouchEvent", new()
        {
            ["type"] = type,
            ["touchPoints"] = at is { } part ? new[] { new { x = box.X + part * box.Width, y = box.Y + box.Height / 2 } } : [],
        });
    }

    private static async Task Drag(IPage page, ILocator lane, float from, float to)
    {
        var box = (await lane.BoundingBoxAsync())!;
        var y = box.Y + box.Height / 2;
        await page.Mouse.MoveAsync(box.X + 1 + from * (box.Width - 2), y);
        await page.Mouse.DownAsync();
        await page.Mouse.MoveAsync(box.X + 1 + to * (box.Width - 2), y, new() { Steps = 3 });
        await page.Mouse.UpAsync();
    }

    private static async Task Sees(Person person, string[] tickets, string address)
    {
        var rows = person.Page.Locator("[data-session] .row-link");
        if (tickets.Length == 0) await person.Page.GetByText("No runs match these filters").WaitForAsync();
        foreach (var ticket in tickets) await rows.GetByText(ticket, new() { Exact = true }).WaitForAsync();
        await Assertions.Expect(rows).ToHaveCountAsync(tickets.Length, new() { Timeout = (float)Person.Patience.TotalMilliseconds });
        person.Page.Url.ShouldContain(address);
    }
}
