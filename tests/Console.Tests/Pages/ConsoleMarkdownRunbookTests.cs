using System.Text.RegularExpressions;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that a Markdown runbook is displayed and edited as a document, with its plan beside it.</summary>
[Collection(ConsoleCollection.Name)]
public sealed partial class ConsoleMarkdownRunbookTests(ConsoleFixture fixture)
{
    private const string Markdown =
        "---\nrunbook: {id: rb-queue-page, environments: [dev]}\n---\n\n# The queue is full\n\n## Look at it\n\n```sh\nls /tmp\n```\n\n"
        + "## Tell them\n\n1. Call the team.\n";

    [Fact]
    public async Task MarkdownRunbook_IsRenderedAndEditedWithPlanAlongside()
    {
        using var http = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(http, "rb-queue-page", Markdown);
        await using var admin = await fixture.SignInAsync("admin");
        var page = admin.Page;
        await page.GotoAsync("/runbooks/rb-queue-page");

        await page.GetByRole(AriaRole.Heading, new() { Name = "Look at it" }).WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Step 1: runs automatically" }).WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Step 2: manual" }).ClickAsync();
        (await page.Locator("[data-step][aria-current]").GetAttributeAsync("data-step")).ShouldBe("2");
        (await PageQualityChecker.FindProblemsAsync(admin, "console-runbook-page")).ShouldBeEmpty();

        await page.GetByRole(AriaRole.Button, new() { Name = "Edit", Exact = true }).ClickAsync();
        var source = page.GetByLabel("Runbook source");
        (await source.GetEditorTextAsync()).ShouldBe(Markdown);
        var changed = Markdown + "\n```sh\ntouch /tmp/told\n```\n";
        await source.SetEditorTextAsync(changed);
        await page.Locator("[data-step='3']").GetByText("touch /tmp/told").WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Go to step 3" }).ClickAsync();
        (await source.EvaluateAsync<string>("e => e.getRootNode().getSelection().toString()")).ShouldBe("touch /tmp/told");
        await page.GetByRole(AriaRole.Tab, new() { Name = "Preview" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Step 3:" }).WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(admin, "console-page-editor")).ShouldBeEmpty();

        await page.GetByRole(AriaRole.Button, new() { Name = "Save new version" }).ClickAsync();
        await Assertions.Expect(page).ToHaveURLAsync(RunbookUrlRegex());
        using var stored = JsonDocument.Parse(await http.GetStringAsync(new Uri("/api/v1/runbooks/rb-queue-page", UriKind.Relative)));
        stored.RootElement.GetProperty("version").GetInt32().ShouldBe(2);
        stored.RootElement.GetProperty("source").GetString().ShouldBe(changed, "nothing is written into the text");
        stored.RootElement.GetProperty("content_type").GetString().ShouldBe("text/markdown");
    }

    [GeneratedRegex("/runbooks/rb-queue-page$", RegexOptions.None, 1000)]
    private static partial Regex RunbookUrlRegex();
}
