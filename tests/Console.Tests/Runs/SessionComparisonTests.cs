using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

[Collection(ConsoleCollection.Name)]
public sealed class SessionComparisonTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Compare_TwoSessions_ShowsDifferencesAndCollapsesIdenticalSteps()
    {
        await VolumeRunbook.SaveAsync(fixture);
        var completedId = await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7201", "/srv/<b>one</b>");
        var failedId = await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7202", "/srv/two", code: 3);
        await using var person = await fixture.SignInAsync("viewer");

        await person.Page.GotoAsync($"/executions/compare?a={completedId}&b={failedId}");

        var inputs = GetRegion(person, "Inputs");
        await inputs.GetByText("/srv/<b>one</b>").WaitForAsync();
        await inputs.GetByText("/srv/two").WaitForAsync();
        var steps = GetRegion(person, "Steps");
        await steps.GetByRole(AriaRole.Cell, new() { Name = "failed, exit 3" }).WaitForAsync();
        await steps.GetByText("1 identical step").WaitForAsync();
        (await steps.GetByText("Look").IsVisibleAsync()).ShouldBeFalse("it is folded");
        var output = GetRegion(person, "Output");
        await output.Locator(".added", new() { HasText = "no space left on /srv/two" }).WaitForAsync();
        await output.GetByText("1 step had identical output.").WaitForAsync();
        (await PageLayoutChecker.FindProblemsAsync(person.Page)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Compare_DifferentRunbookVersions_ShowsSourceDiff()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        using var operators = fixture.Installation.CreateClient("operator");
        const string Yaml = """
            runbook_id: rb-versions
            title: Say something
            owner: sre
            environments: [dev]
            steps:
              - {name: Say, command: [/bin/echo, WORD], confidence_score: 0.99}
            """;
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-versions", Yaml.Replace("WORD", "first", StringComparison.Ordinal));
        var before = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-versions", "INC-7211");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-versions", Yaml.Replace("WORD", "second", StringComparison.Ordinal));
        var after = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-versions", "INC-7212");
        await using var person = await fixture.SignInAsync("viewer");

        await person.Page.GotoAsync($"/executions/compare?a={before}&b={after}");

        var source = GetRegion(person, "Runbook changes");
        await source.Locator(".removed", new() { HasText = "first" }).WaitForAsync();
        await source.Locator(".added", new() { HasText = "second" }).WaitForAsync();
    }

    [Fact]
    public async Task Compare_UnknownSession_ShowsNotFound()
    {
        await using var person = await fixture.SignInAsync("viewer");
        person.IsExpectedError = error => error.Contains("404", StringComparison.Ordinal);

        await person.Page.GotoAsync("/executions/compare?a=999999&b=999998");

        await person.Page.GetByText("Not found").First.WaitForAsync();
    }

    private static ILocator GetRegion(BrowserUser person, string name) => person.Page.GetByRole(AriaRole.Region, new() { Name = name, Exact = true });

    /// <summary>
    /// There is no completed run to compare with. A step that a finished run never reached must show as not run instead of pending.
    /// </summary>
    [Fact]
    public async Task Compare_NoCompletedSession_UsesPreviousSession()
    {
        using var admin = fixture.Installation.CreateClient("admin");
        using var operators = fixture.Installation.CreateClient("operator");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-never-good", """
            runbook_id: rb-never-good
            title: Fail in the middle
            environments: [dev]
            steps:
              - {name: Fail, command: [/bin/false], on_failure: fail, confidence_score: 0.99}
              - {name: Go on, command: [/bin/true], confidence_score: 0.99}
            """);
        await using var person = await fixture.SignInAsync("viewer");
        var runs = new List<long>();
        foreach (var ticket in new[] { "INC-7301", "INC-7302" })
        {
            runs.Add(await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-never-good", ticket));
            await person.Page.GotoAsync($"/executions/{runs[^1]}");
            await person.WaitForStateAsync("Failed");
        }

        await person.Page.Locator(".step[data-step='2']").GetByText("Not run").WaitForAsync();
        await person.Page.Locator($"a[title^='Compare with run {runs[0]},']").ClickAsync();

        await GetRegion(person, "First run").GetByRole(AriaRole.Link, new() { Name = "INC-7301" }).WaitForAsync();
        person.Page.Url.ShouldContain($"a={runs[0]}&b={runs[1]}");
    }
}
