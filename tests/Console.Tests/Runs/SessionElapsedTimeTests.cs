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
        await using var person = await fixture.SignInAsync("operator");
        foreach (var ticket in new[] { "INC-7501", "INC-7502" })
        {
            await person.StartSessionAsync("rb-undo", ticket);
            await ApproveAndWaitForCompletionAsync(person);
        }

        await person.StartSessionAsync("rb-undo", "INC-7503");

        await person.Page.GetByText("Step 2 of 2: Act").WaitForAsync();
        await person.Page.GetByRole(AriaRole.Meter, new() { Name = "Elapsed time compared with the usual duration" }).WaitForAsync();
    }

    private async Task ApproveAndWaitForCompletionAsync(BrowserUser person)
    {
        await person.WaitForStateAsync("Waiting for approval");
        var id = new Uri(person.Page.Url).AbsolutePath.Split('/')[^1];
        using var approver = fixture.Installation.CreateClient("approver");
        using var body = new StringContent("""{"step_number":2,"approved":true}""", null, "application/json");
        using var response = await approver.PostAsync(new Uri($"/api/v1/executions/{id}/approve", UriKind.Relative), body);
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        await person.WaitForStateAsync("Completed");
    }
}
