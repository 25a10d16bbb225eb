using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Runs;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>
/// Counts the clicks that everyday tasks take from the home page. Each limit is the minimum that the task needs. If a change raises a
/// limit, explain why here.
/// </summary>
[Collection(ConsoleCollection.Name)]
public sealed class SessionClickCountTests(ConsoleFixture fixture)
{
    /// <summary>The clicks are the runbook and Start below its plan. A user must see the plan before starting a run.</summary>
    [Fact]
    public async Task StartSession_FromHome_TakesTwoClicks()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await using var person = await fixture.SignInAsync("operator");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await person.Page.GetByLabel("Search runbooks").FillAsync(VolumeRunbook.Id);
        await GetLink(person, "Start Free space on a volume").ClickAsync();
        await person.Page.GetByLabel("Ticket", new() { Exact = true }).FillAsync("INC-7001");
        await person.Page.GetByLabel("volume").FillAsync("/srv");
        await person.Page.Locator("[data-startable=true]").WaitForAsync();
        await GetButton(person, "Start").ClickAsync();

        await person.WaitForStateAsync("Completed");
        (await clicks.GetCountAsync()).ShouldBe(2);
    }

    /// <summary>The clicks are the run, Run again and Start below the plan.</summary>
    [Fact]
    public async Task RunAgain_FromHome_KeepsInputsAndTakesThreeClicks()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7002", "/srv/with space");
        await using var person = await fixture.SignInAsync("operator");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLatestRunAsync("INC-7002");
        await GetLink(person, "Run again").ClickAsync();
        await person.Page.Locator("[data-startable=true]").WaitForAsync();
        (await person.Page.GetByLabel("Ticket", new() { Exact = true }).InputValueAsync()).ShouldBe("INC-7002");
        (await person.Page.GetByLabel("volume").InputValueAsync()).ShouldBe("/srv/with space");
        await GetButton(person, "Start").ClickAsync();

        await person.WaitForStateAsync("Completed");
        await person.WaitForOutputAsync("always the same", "cleaning /srv/with space");
        (await clicks.GetCountAsync()).ShouldBe(3);
    }

    /// <summary>The clicks are Runs and one for each filter: state, day and user.</summary>
    [Fact]
    public async Task FilterFailuresByDayAndUser_FromHome_TakesFourClicks()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7003", "/srv", code: 3);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7004", "/srv");
        await using var person = await fixture.SignInAsync("approver");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await GetLink(person, "Runs").ClickAsync();
        await person
            .Page.GetByRole(AriaRole.Navigation, new() { Name = "By state" })
            .GetByRole(AriaRole.Link, new() { Name = "Failed" })
            .ClickAsync();
        await person.Page.GetByLabel("Time range").SelectOptionAsync("today");
        await person.Page.GetByLabel("Started by").SelectOptionAsync("operator");

        await GetLink(person, "INC-7003").WaitForAsync();
        await person.Page.GetByText("INC-7004").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        (await clicks.GetCountAsync()).ShouldBe(4);
    }

    /// <summary>
    /// The home page lists pending approvals, and the run's page shows the Approve button without scrolling, even on a phone.
    /// </summary>
    [Fact]
    public async Task Approve_OnPhone_TakesTwoClicksWithoutScrolling()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-7005");
        await using var person = await fixture.SignInAsync("approver", width: 390, height: 844);
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await person.Page.GetByRole(AriaRole.Region, new() { Name = "Action required" })
            .GetByRole(AriaRole.Link, new() { Name = "INC-7005" }).ClickAsync();
        var banner = person.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });
        await Assertions.Expect(banner.GetByRole(AriaRole.Button, new() { Name = "Approve" })).ToBeInViewportAsync();
        await banner.GetByLabel("Comment").FillAsync("The dump was copied.");
        await banner.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();

        await person.WaitForStateAsync("Completed");
        (await clicks.GetCountAsync()).ShouldBe(2);
    }

    /// <summary>The home page and the run list both show the failed step and the reason.</summary>
    [Fact]
    public async Task ViewFailureReason_FromHome_TakesNoClicks()
    {
        await VolumeRunbook.SaveAsync(fixture);
        var id = await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7006", "/srv/summary", code: 3);
        await using var person = await fixture.SignInAsync("viewer");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);
        var sessionRequested = false;
        person.Page.Request += (_, request) => sessionRequested |= request.Url.Contains($"/executions/{id}", StringComparison.Ordinal);

        const string FailureSummary = "Failed at step 2 (Clean), exit 3: no space left on /srv/summary";
        await person.Page.GetByRole(AriaRole.Region, new() { Name = "Latest runs" }).GetByText(FailureSummary).WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(0);
        await GetLink(person, "Runs").ClickAsync();
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Changes only" }).ClickAsync();
        await person.Page.Locator($"[data-session='{id}']").GetByText(FailureSummary).WaitForAsync();
        sessionRequested.ShouldBeFalse("the lists have it");
    }

    /// <summary>The clicks are the run and Compare, which preselects the other run.</summary>
    [Fact]
    public async Task CompareWithLastCompletedSession_FromHome_TakesTwoClicks()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7007", "/srv/good");
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7008", "/srv/bad", code: 3);
        await using var person = await fixture.SignInAsync("viewer");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLatestRunAsync("INC-7008");
        await person.Page.Locator("a[title*='the last completed run']").ClickAsync();

        await person.Page.GetByRole(AriaRole.Region, new() { Name = "Inputs" }).GetByText("/srv/bad").WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(2);
    }

    /// <summary>The clicks are the run, Comment and the Comment button below the text box.</summary>
    [Fact]
    public async Task AddComment_FromHome_TakesThreeClicks()
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7009", "/srv");
        await using var person = await fixture.SignInAsync("operator");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLatestRunAsync("INC-7009");
        await GetButton(person, "Comment").ClickAsync();
        await person.Page.Keyboard.TypeAsync("The volume is 80% full again.");
        await person.Page.GetByRole(AriaRole.Region, new() { Name = "Comments" }).GetByRole(AriaRole.Button, new() { Name = "Comment" }).ClickAsync();

        await person.Page.Locator(".comment-text", new() { HasText = "80% full again" }).WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(3);
    }

    private static ILocator GetLink(BrowserUser person, string name) =>
        person.Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true }).First;

    private static ILocator GetButton(BrowserUser person, string name) => person.Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });
}
