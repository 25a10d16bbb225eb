using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

[Collection(ConsoleCollection.Name)]
public sealed class SessionElapsedTimeTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task SessionPage_InProgress_ShowsStepAndTimeVersusUsualDuration()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        using var admin = fixture.Installation.CreateClient("admin");
        await ConsoleTestRunbooks.SaveRunbookAsync(admin, "rb-pace", """
            runbook_id: rb-pace
            title: Look, then act
            steps:
              - {name: Look, command: [date]}
              - {name: Act, ask: Switch the cable.}
            """);
        await using var person = await fixture.SignInAsync("operator");
        foreach (var ticket in new[] { "INC-7501", "INC-7502" })
        {
            await person.StartSessionAsync("rb-pace", ticket);
            await AnswerAndWaitForCompletionAsync(person);
        }

        await person.StartSessionAsync("rb-pace", "INC-7503");

        await person.Page.GetByText("Step 2 of 2: Act").WaitForAsync();
        await person.Page.GetByRole(AriaRole.Meter, new() { Name = "Elapsed time compared with the usual duration" }).WaitForAsync();
    }

    private static async Task AnswerAndWaitForCompletionAsync(BrowserUser person)
    {
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "done", Exact = true }).ClickAsync();
        await person.WaitForStateAsync("Completed");
    }
}
