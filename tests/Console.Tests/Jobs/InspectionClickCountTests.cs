using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Runs;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>Counts the clicks from the home page that it takes to inspect a run that another user started.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class InspectionClickCountTests(ConsoleFixture fixture)
{
    /// <summary>The one click opens the run. Its failed step is already expanded and lists the rules that allowed it.</summary>
    [Fact]
    public async Task ViewAllowingRules_FromHome_TakesOneClick()
    {
        await using var person = await SignInAfterFailedSessionAsync("viewer", "INC-8100", "/srv/why");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLatestRunAsync("INC-8100");

        var step = person.Page.Locator(".step[data-step='2']");
        await step.GetByText("Allowed by", new() { Exact = true }).WaitForAsync();
        await step.GetByTitle("auto.confidence").WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(1);
        await step.GetByRole(AriaRole.Button, new() { Expanded = true }).ClickAsync();
        await step.GetByText("Allowed by", new() { Exact = true }).WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    /// <summary>The clicks are the run, the line number and Copy link.</summary>
    [Fact]
    public async Task CopyLinkToOutputLine_FromHome_TakesThreeClicks()
    {
        await using var person = await SignInAfterFailedSessionAsync("viewer", "INC-8101", "/srv/مجلد");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLatestRunAsync("INC-8101");
        await person.Page.Locator(".log-row", new() { HasText = "no space left on /srv/مجلد" }).Locator(".log-number").ClickAsync();
        await person.Page.Locator(".log-row.marked").WaitForAsync();
        person.Page.Url.ShouldContain("line=");
        (await clicks.GetCountAsync()).ShouldBe(2);

        await clicks.ClickButtonAsync("Copy link");
        (await clicks.GetCountAsync()).ShouldBe(3);
    }

    /// <summary>The clicks are the run and Download evidence.</summary>
    [Fact]
    public async Task DownloadEvidence_FromHome_TakesTwoClicks()
    {
        await using var person = await SignInAfterFailedSessionAsync("auditor", "INC-8105", "/srv/proof");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        await clicks.ClickLatestRunAsync("INC-8105");
        var file = await person.Page.RunAndWaitForDownloadAsync(() => clicks.ClickButtonAsync("Download evidence"));

        file.SuggestedFilename.ShouldMatch(@"^evidence-\d+\.zip$");
        (await clicks.GetCountAsync()).ShouldBe(2);
    }

    /// <summary>
    /// The clicks are the run and a position on the history slider. The slider updates the whole page and also works with the keyboard.
    /// </summary>
    [Fact]
    public async Task ViewEarlierState_FromHome_TakesThreeClicks()
    {
        await using var person = await SignInAfterFailedSessionAsync("viewer", "INC-8102", "/srv/now");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);
        var page = person.Page;

        await clicks.ClickLatestRunAsync("INC-8102");
        await person.WaitForStateAsync("Failed");
        await page.GetByText("no space left on /srv/now").First.WaitForAsync();
        await page.GetByRole(AriaRole.Tab, new() { Name = "Timeline" }).ClickAsync();
        var slider = page.GetByRole(AriaRole.Slider, new() { Name = "Run history position" });
        var box = (await slider.BoundingBoxAsync())!;
        await page.Mouse.ClickAsync(box.X + box.Width / 2, box.Y + box.Height / 2);

        await page.GetByText("Viewing the run as of event").WaitForAsync();
        (await clicks.GetCountAsync()).ShouldBe(3);
        await page.GetByRole(AriaRole.Tab, new() { Name = "Output" }).ClickAsync();
        await slider.PressAsync("Home");
        await person.WaitForStateAsync("Queued");
        await page.Locator(".step[data-step='2'][data-state=pending]").WaitForAsync();
        await person.WaitForOutputAsync([]);
        await slider.PressAsync("End");
        await person.WaitForStateAsync("Failed");
        page.Url.ShouldNotContain("at=");
    }

    /// <summary>
    /// The approver clicks Approvals, Reject and Approve, because the next approval is already on the page. The watcher only opens the run.
    /// </summary>
    [Fact]
    public async Task RejectOneAndApproveNext_FromHome_TakesFiveClicks()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var rejected = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-undo", "INC-8103");
        await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-undo", "INC-8104");
        await using var watcher = await fixture.SignInAsync("viewer");
        var watcherClicks = await ClickCounter.StartAtHomePageAsync(watcher);
        await watcherClicks.ClickLatestRunAsync("INC-8103");
        await watcher.WaitForStateAsync("Waiting for approval");
        await using var person = await fixture.SignInAsync("approver");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);

        // The link's name also includes the number of approvals, so do not match it exactly.
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Approvals" }).First.ClickAsync();
        await ReviewApprovalAsync(person, "INC-8103", "The replica is behind.", "Reject");
        await ReviewApprovalAsync(person, "INC-8104", "The replica has caught up.", "Approve");
        (await clicks.GetCountAsync()).ShouldBe(5);

        await watcher.WaitForStateAsync("Paused");
        using var response = await operators.PostAsJsonAsync($"/api/v1/executions/{rejected}/rollback", new { reason = "the replica is behind" });
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        await watcher.Page.Locator(".step[data-step='1'][data-state=rolled_back]").WaitForAsync();
        await watcher.Page.Locator(".outcome", new() { HasText = "rolled back" }).WaitForAsync();
        (await watcherClicks.GetCountAsync()).ShouldBe(1);
    }

    /// <summary>Creates a failed run as the operator, then signs in as the given user.</summary>
    [Fact]
    public async Task Output_FailedRun_OpensOnlyTheFailingStep()
    {
        await using var person = await SignInAfterFailedSessionAsync("viewer", "INC-8106", "/srv/fold");
        var clicks = await ClickCounter.StartAtHomePageAsync(person);
        var log = person.Page.GetByRole(AriaRole.Log);

        await clicks.ClickLatestRunAsync("INC-8106");

        await log.GetByText("no space left on /srv/fold").WaitForAsync();
        (await log.InnerTextAsync()).ShouldNotMatch("always the same|started");
        await log.GetByRole(AriaRole.Button, new() { Name = "Step 1", Expanded = false }).ClickAsync();
        await log.GetByText("always the same").WaitForAsync();
        await person.Page.GetByLabel("Output stream").SelectOptionAsync("lifecycle");
        await log.GetByText("Failed: exit code").WaitForAsync();
    }

    private async Task<BrowserUser> SignInAfterFailedSessionAsync(string subject, string ticket, string volume)
    {
        await VolumeRunbook.SaveAsync(fixture);
        await VolumeRunbook.RunToCompletionAsync(fixture, ticket, volume, code: 3);
        return await fixture.SignInAsync(subject);
    }

    private static async Task ReviewApprovalAsync(BrowserUser person, string ticket, string comment, string buttonName)
    {
        var card = await person.OpenRequestAsync(ticket);
        await card.GetByLabel("Comment").FillAsync(comment);
        await card.GetByRole(AriaRole.Button, new() { Name = buttonName, Exact = true }).ClickAsync();
        await card.GetByText("no longer pending").WaitForAsync();
    }
}
