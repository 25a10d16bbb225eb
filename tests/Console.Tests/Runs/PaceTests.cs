using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

[Collection(ConsoleCollection.Name)]
public sealed class PaceTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task RunUnderWay_ShowsItsStep_AndItsTimeAgainstTheUsual()
    {
        using var operators = fixture.Installation.Client("operator");
        await using var person = await fixture.SignIn("operator");
        foreach (var ticket in new[] { "INC-7501", "INC-7502" })
        {
            await person.Start("rb-undo", ticket);
            await Approve(person);
        }

        await person.Start("rb-undo", "INC-7503");

        await person.Page.GetByText("Step 2 of 2: Act").WaitForAsync();
        await person.Page.GetByRole(AriaRole.Meter, new() { Name = "Elapsed time compared with the usual duration" }).WaitForAsync();
    }

    private async Task Approve(Person person)
    {
        await person.SeesState("Waiting for approval");
        var id = new Uri(person.Page.Url).AbsolutePath.Split('/')[^1];
        using var approver = fixture.Installation.Client("approver");
        using var body = new StringContent("""{"step_number":2,"approved":true}""", null, "application/json");
        using var answer = await approver.PostAsync(new Uri($"/api/v1/executions/{id}/approve", UriKind.Relative), body);
        answer.IsSuccessStatusCode.ShouldBeTrue(await answer.Content.ReadAsStringAsync());
        await person.SeesState("Completed");
    }
}
