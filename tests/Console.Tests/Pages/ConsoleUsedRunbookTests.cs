using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that the page of a runbook that uses another shows the pinned version and can update it to the latest.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleUsedRunbookTests(ConsoleFixture fixture)
{
    private const string DependencyYaml = """
        runbook_id: rb-console-used
        title: Greet somebody
        inputs: [{name: who, required: true}]
        steps:
          - {name: Greet, command: [/bin/echo, hello, "{{inputs.who}}"]}
        """;

    private const string DependentYaml = """
        runbook_id: rb-console-uses
        title: Greet the team
        steps:
          - {name: Morning, use: rb-console-used, with: {who: team}}
        """;

    [Fact]
    public async Task RunbookPage_NewerDependencyVersion_AdminCanUpdate()
    {
        using var http = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(http, "rb-console-used", DependencyYaml);
        await ConsoleTestRunbooks.SaveRunbookAsync(http, "rb-console-uses", DependentYaml);
        await ConsoleTestRunbooks.SaveRunbookAsync(http, "rb-console-used", DependencyYaml.Replace("hello", "welcome", StringComparison.Ordinal));
        await using var admin = await fixture.SignInAsync("admin");
        var page = admin.Page;

        await page.GotoAsync("/runbooks/rb-console-uses");
        var steps = page.GetByRole(AriaRole.Region, new() { Name = "Steps" });
        await steps.GetByText("Morning: Greet").WaitForAsync();
        await steps.GetByText("/bin/echo hello team").WaitForAsync();
        await page.GetByText("Version 2 is available").WaitForAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Update to latest versions" }).ClickAsync();

        await steps.GetByText("/bin/echo welcome team").WaitForAsync();
        await page.GetByText("Version 2 is available").WaitForAsync(new() { State = WaitForSelectorState.Hidden });
    }

    [Fact]
    public async Task Editor_UseStep_CompletesRunbooksAndTheirInputs()
    {
        using var http = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(http, "rb-console-used", DependencyYaml);
        await using var admin = await fixture.SignInAsync("admin");
        // The runbook does not exist yet, so the browser logs a 404.
        admin.IsExpectedError = error => error.Contains("/api/v1/runbooks/rb-not-written", StringComparison.Ordinal);
        var page = admin.Page;
        await page.RunAndWaitForResponseAsync(
            () => page.GotoAsync("/runbooks/rb-not-written?edit=1"),
            response => response.Url.Contains("/api/v1/runbooks?", StringComparison.Ordinal)
        );

        await page.GetByLabel("Runbook source").SetEditorTextAsync("runbook_id: rb-not-written\ntitle: T\nsteps:\n  - name: A\n    use: rb-console-us");
        await page.GetByText("Unknown runbook rb-console-us.").WaitForAsync();
        await page.Keyboard.PressAsync("Control+End");
        await page.Keyboard.TypeAsync("e");
        await page.GetByRole(AriaRole.Option).Filter(new() { HasText = "rb-console-used" }).ClickAsync();

        await page.GetByText("rb-console-used requires the input who.").WaitForAsync();
        await page.Keyboard.InsertTextAsync("\n    with:\n      ");
        await page.Keyboard.TypeAsync("wh");
        await page.GetByRole(AriaRole.Option).Filter(new() { HasText = "who" }).ClickAsync();
        await page.GetByLabel("Runbook source").SetEditorTextAsync(
            "runbook_id: rb-not-written\ntitle: T\ninputs: [{name: greeted}]\nsteps:\n  - name: A\n    use: rb-console-used\n    with:\n      who: \"");
        await page.Keyboard.PressAsync("Control+End");
        await page.Keyboard.TypeAsync("{{inp");
        await page.GetByRole(AriaRole.Option).Filter(new() { HasText = "inputs.greeted" }).ClickAsync();
        await page.Keyboard.TypeAsync("\"");

        (await page.GetByLabel("Runbook source").GetEditorTextAsync()).ShouldEndWith("who: \"{{inputs.greeted}}\"");
        await page.GetByText("/bin/echo hello").First.WaitForAsync();
    }
}
