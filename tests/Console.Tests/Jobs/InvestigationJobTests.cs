using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Runs;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Counts the clicks from the home page that it takes to inspect a run that another user started.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class InvestigationJobTests(ConsoleFixture fixture)
{
    /// <summary>The one click opens the run. Its failed step is already expanded and lists the rules that allowed it.</summary>
    [Fact]
    public async Task WhyWasItAllowed_TakesOneClick()
    {
        await using var person = await SignIn("viewer", "INC-8100", "/srv/why");
        var clicks = await Clicks.Begin(person);

        await clicks.LatestRun("INC-8100");

        var step = person.Page.Locator(".step[data-step='2']");
        await step.GetByText("Allowed by", new() { Exact = true }).WaitForAsync();
        await step.GetByText("auto.confidence").WaitForAsync();
        await step.GetByText("is a number from 0 to 1 that the runbook’s author sets").WaitForAsync();
        // The output pane still shows the output of all steps.
        await person.Output.GetByText("always the same").WaitForAsync();
        (await clicks.Count()).ShouldBe(1);
        await step.GetByRole(AriaRole.Button, new() { Expanded = true }).ClickAsync();
        await step.GetByText("Allowed by", new() { Exact = true }).WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    /// <summary>The clicks are the run, the line number and Copy link.</summary>
    [Fact]
    public async Task ShareALineOfTheOutput_TakesTwoClicks_AndOneToCopy()
    {
        await using var person = await SignIn("viewer", "INC-8101", "/srv/مجلد");
        var clicks = await Clicks.Begin(person);

        await clicks.LatestRun("INC-8101");
        await person.Page.Locator(".log-row", new() { HasText = "no space left on /srv/مجلد" }).Locator(".log-number").ClickAsync();
        await person.Page.Locator(".log-row.marked").WaitForAsync();
        person.Page.Url.ShouldContain("line=");
        (await clicks.Count()).ShouldBe(2);

        await clicks.Button("Copy link");
        (await clicks.Count()).ShouldBe(3);
    }

    /// <summary>The clicks are the run and Download evidence.</summary>
    [Fact]
    public async Task TakeTheEvidenceAway_TakesTwoClicks()
    {
        await using var person = await SignIn("auditor", "INC-8105", "/srv/proof");
        var clicks = await Clicks.Begin(person);

        await clicks.LatestRun("INC-8105");
        var file = await person.Page.RunAndWaitForDownloadAsync(() => clicks.Button("Download evidence"));

        file.SuggestedFilename.ShouldMatch(@"^evidence-\d+\.zip$");
        (await clicks.Count()).ShouldBe(2);
    }

    /// <summary>
    /// The clicks are the run and a position on the history slider. The slider updates the whole page and also works with the keyboard.
    /// </summary>
    [Fact]
    public async Task AnEarlierMoment_TakesTwoClicks_AndMovesHeaderStepsAndOutput()
    {
        await using var person = await SignIn("viewer", "INC-8102", "/srv/now");
        var clicks = await Clicks.Begin(person);
        var page = person.Page;

        await clicks.LatestRun("INC-8102");
        await person.SeesState("Failed");
        await page.GetByText("no space left on /srv/now").First.WaitForAsync();
        var slider = page.GetByRole(AriaRole.Slider, new() { Name = "Run history position" });
        var box = (await slider.BoundingBoxAsync())!;
        await page.Mouse.ClickAsync(box.X + box.Width / 2, box.Y + box.Height / 2);

        await page.GetByText("Viewing the run as of event").WaitForAsync();
        (await clicks.Count()).ShouldBe(2);
        await slider.PressAsync("Home");
        await person.SeesState("Queued");
        await page.Locator(".step[data-step='2'][data-state=pending]").WaitForAsync();
        await person.SeesOutput([]);
        await slider.PressAsync("End");
        await person.SeesState("Failed");
        page.Url.ShouldNotContain("at=");
    }

    /// <summary>
    /// The approver clicks Approvals, Reject and Approve, because the next approval is already on the page. The watcher only opens the run.
    /// </summary>
    [Fact]
    public async Task RejectAndDecideTheNext_TakesThreeClicks_AndTheRollbackIsWatchedByOne()
    {
        using var operators = fixture.Installation.Client("operator");
        var rejected = await Samples.Start(operators, "rb-undo", "INC-8103");
        await Samples.Start(operators, "rb-undo", "INC-8104");
        await using var watcher = await fixture.SignIn("viewer");
        var watched = await Clicks.Begin(watcher);
        await watched.LatestRun("INC-8103");
        await watcher.SeesState("Waiting for approval");
        await using var person = await fixture.SignIn("approver");
        var clicks = await Clicks.Begin(person);

        // The link's name also includes the number of approvals, so do not match it exactly.
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Approvals" }).First.ClickAsync();
        await Decide(person, "INC-8103", "The replica is behind.", "Reject");
        await Decide(person, "INC-8104", "The replica has caught up.", "Approve");
        (await clicks.Count()).ShouldBe(3);

        await watcher.SeesState("Paused");
        using var answer = await operators.PostAsJsonAsync($"/api/v1/executions/{rejected}/rollback", new { reason = "the replica is behind" });
        answer.IsSuccessStatusCode.ShouldBeTrue(await answer.Content.ReadAsStringAsync());
        await watcher.Page.Locator(".step[data-step='1'][data-state=rolled_back]").WaitForAsync();
        await watcher.Page.Locator(".outcome", new() { HasText = "rolled back" }).WaitForAsync();
        (await watched.Count()).ShouldBe(1);
    }

    /// <summary>Creates a failed run as the operator, then signs in as the given user.</summary>
    private async Task<Person> SignIn(string subject, string ticket, string volume)
    {
        await VolumeRunbook.Put(fixture);
        await VolumeRunbook.Run(fixture, ticket, volume, code: 3);
        return await fixture.SignIn(subject);
    }

    private static async Task Decide(Person person, string ticket, string note, string verb)
    {
        var card = person.Page.Locator(".approval-card", new() { HasText = ticket });
        await card.GetByLabel("Comment").FillAsync(note);
        await card.GetByRole(AriaRole.Button, new() { Name = verb, Exact = true }).ClickAsync();
        await card.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }
}
