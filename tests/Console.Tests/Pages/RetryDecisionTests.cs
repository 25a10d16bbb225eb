using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Jobs;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

[Collection(ConsoleCollection.Name)]
public sealed class RetryDecisionTests(ConsoleFixture fixture)
{
    private const string Drills = "/runtime/go-pilot/rollback-drill-notifications";
    private const string Audits = Drills + "/acknowledgements/audit-delivery";

    [Fact]
    public async Task AckRetry_OffersAllFiveDecisions_AndRecordsTheOneThatIsTaken()
    {
        using var client = fixture.Installation.Client("operator");
        fixture.Receiver.Answer(503);
        await Post(client, Audits, new { delivery_provider = "webhook", retries = 0 });
        await Post(client, Audits + "/retry-plan", new { retry_policy = new { retry_delay_minutes = 0 } });

        await using var person = await fixture.SignIn("operator");
        var clicks = await Clicks.Begin(person);
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Settings", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Assurance", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Acknowledge retries" }).ClickAsync();
        var dialog = person.Page.GetByRole(AriaRole.Dialog);
        var decision = dialog.GetByLabel("Decision");
        (await decision.Locator("option").AllInnerTextsAsync()).ShouldBe(["Accept", "Defer", "Escalate", "Resolve", "Dismiss"]);
        await decision.SelectOptionAsync("deferred");
        await dialog.GetByLabel("Reason").FillAsync("after the freeze");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Defer", Exact = true }).ClickAsync();
        await dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await clicks.Button("Send audit package");
        await clicks.Confirm("Send");
        await dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        // These two actions send nothing, so they need no confirmation.
        await clicks.Button("Plan retries");
        await person.Page.GetByText("Plan recorded:").WaitForAsync();
        await clicks.Button("Dry-run retries");
        (await clicks.Count()).ShouldBe(9);

        var rows = await client.GetFromJsonAsync<JsonElement>($"{Drills}?acknowledgement_state=deferred");
        var said = rows.GetProperty("items")[0].GetProperty("retry_acknowledgement");
        (said.GetProperty("acknowledged_by").GetString(), said.GetProperty("notes").GetString()).ShouldBe(("operator", "after the freeze"));
    }

    private static async Task Post(HttpClient client, string path, object body)
    {
        using var answer = await client.PostAsJsonAsync(path, body);
        answer.IsSuccessStatusCode.ShouldBeTrue(await answer.Content.ReadAsStringAsync());
    }
}
