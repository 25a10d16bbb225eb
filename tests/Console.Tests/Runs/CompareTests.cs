using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

[Collection(ConsoleCollection.Name)]
public sealed class CompareTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task TwoRuns_ShowWhatDiffers_AndFoldWhatIsEqual()
    {
        await VolumeRunbook.Put(fixture);
        var good = await VolumeRunbook.Run(fixture, "INC-7201", "/srv/<b>one</b>");
        var bad = await VolumeRunbook.Run(fixture, "INC-7202", "/srv/two", code: 3);
        await using var person = await fixture.SignIn("viewer");

        await person.Page.GotoAsync($"/executions/compare?a={good}&b={bad}");

        var inputs = Region(person, "Inputs");
        await inputs.GetByText("/srv/<b>one</b>").WaitForAsync();
        await inputs.GetByText("/srv/two").WaitForAsync();
        var steps = Region(person, "Steps");
        await steps.GetByRole(AriaRole.Cell, new() { Name = "failed, exit 3" }).WaitForAsync();
        await steps.GetByText("1 identical step").WaitForAsync();
        (await steps.GetByText("Look").IsVisibleAsync()).ShouldBeFalse("it is folded");
        var output = Region(person, "Output");
        await output.Locator(".added", new() { HasText = "no space left on /srv/two" }).WaitForAsync();
        await output.GetByText("1 step had identical output.").WaitForAsync();
        (await Layout.Problems(person.Page)).ShouldBeEmpty();
    }

    [Fact]
    public async Task RunsOfTwoVersions_ShowTheDifferenceOfTheirSources()
    {
        using var admin = fixture.Installation.Client("admin");
        using var operators = fixture.Installation.Client("operator");
        const string Yaml = """
            runbook_id: rb-versions
            title: Say something
            owner: sre
            environments: [dev]
            steps:
              - {name: Say, command: [/bin/echo, WORD], confidence_score: 0.99}
            """;
        await Samples.Put(admin, "rb-versions", Yaml.Replace("WORD", "first", StringComparison.Ordinal));
        var before = await Samples.Start(operators, "rb-versions", "INC-7211");
        await Samples.Put(admin, "rb-versions", Yaml.Replace("WORD", "second", StringComparison.Ordinal));
        var after = await Samples.Start(operators, "rb-versions", "INC-7212");
        await using var person = await fixture.SignIn("viewer");

        await person.Page.GotoAsync($"/executions/compare?a={before}&b={after}");

        var source = Region(person, "Runbook changes");
        await source.Locator(".removed", new() { HasText = "first" }).WaitForAsync();
        await source.Locator(".added", new() { HasText = "second" }).WaitForAsync();
    }

    [Fact]
    public async Task ARunThatIsNotThere_SaysSo()
    {
        await using var person = await fixture.SignIn("viewer");
        person.Expected = complaint => complaint.Contains("404", StringComparison.Ordinal);

        await person.Page.GotoAsync("/executions/compare?a=999999&b=999998");

        await person.Page.GetByText("Not found").First.WaitForAsync();
    }

    private static ILocator Region(Person person, string name) => person.Page.GetByRole(AriaRole.Region, new() { Name = name, Exact = true });

    /// <summary>
    /// There is no completed run to compare with. A step that a finished run never reached must show as not run instead of pending.
    /// </summary>
    [Fact]
    public async Task RunbookThatNeverEndedWell_IsComparedWithItsRunBefore()
    {
        using var admin = fixture.Installation.Client("admin");
        using var operators = fixture.Installation.Client("operator");
        await Samples.Put(admin, "rb-never-good", """
            runbook_id: rb-never-good
            title: Fail in the middle
            environments: [dev]
            steps:
              - {name: Fail, command: [/bin/false], on_failure: fail, confidence_score: 0.99}
              - {name: Go on, command: [/bin/true], confidence_score: 0.99}
            """);
        await using var person = await fixture.SignIn("viewer");
        var runs = new List<long>();
        foreach (var ticket in new[] { "INC-7301", "INC-7302" })
        {
            runs.Add(await Samples.Start(operators, "rb-never-good", ticket));
            await person.Page.GotoAsync($"/executions/{runs[^1]}");
            await person.SeesState("Failed");
        }

        await person.Page.Locator(".step[data-step='2']").GetByText("Not run").WaitForAsync();
        await person.Page.Locator($"a[title^='Compare with run {runs[0]},']").ClickAsync();

        await Region(person, "First run").GetByRole(AriaRole.Link, new() { Name = "INC-7301" }).WaitForAsync();
        person.Page.Url.ShouldContain($"a={runs[0]}&b={runs[1]}");
    }
}
