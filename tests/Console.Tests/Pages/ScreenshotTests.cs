using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Saves screenshots of key pages and verifies that essential content is visible without scrolling.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ScreenshotTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Approval_BothThemes_ShowsButtonsWithoutScrolling()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-1187");
        foreach (var scheme in new[] { ColorScheme.Light, ColorScheme.Dark })
        {
            await using var person = await fixture.SignInAsync("approver", 1240, 760, scheme);
            await person.Page.GotoAsync($"/executions/{session}");
            var approve = person.Page.GetByRole(AriaRole.Button, new() { Name = "Approve", Exact = true });
            await approve.WaitForAsync();
            await person.Page.GetByText("largest: debug.dump, 41 GiB").WaitForAsync();
            await Assertions.Expect(approve).ToBeInViewportAsync(new() { Ratio = 1 });
            await person.Page.Locator(".toasts").EvaluateAsync("e => e.hidden = true");
            await PageQualityChecker.SaveScreenshotAsync(person.Page, scheme == ColorScheme.Light ? "console-approval" : "console-approval-dark");
        }
    }

    [Fact]
    public async Task StartForm_WithPlan_HasNoLayoutOrAccessibilityProblems()
    {
        await using var person = await fixture.SignInAsync("operator_approver", 1240, 760);
        await person.Page.GotoAsync("/executions/new?runbook=rb-gated&ticket=INC-1190");
        await person.Page.Locator("[data-startable=true]").WaitForAsync();
        await person.WaitUntilLoadedAsync();
        await PageQualityChecker.SaveScreenshotAsync(person.Page, "console-start");
        (await PageQualityChecker.FindProblemsAsync(person, "console-plan")).ShouldBeEmpty();
    }
}
