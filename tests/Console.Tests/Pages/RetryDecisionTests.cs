using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Jobs;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

[Collection(ConsoleCollection.Name)]
public sealed class RetryDecisionTests(ConsoleFixture fixture)
{
    private const string DrillsPath = "/runtime/go-pilot/rollback-drill-notifications";
    private const string AuditsPath = DrillsPath + "/acknowledgements/audit-delivery";

    [Fact]
    public async Task FailedDelivery_DeferredAndThenAccepted_IsSentOnce()
    {
        using var client = fixture.Installation.CreateClient("operator");
        fixture.Receiver.EnqueueResponse(503);
        var failed = await PostJsonAsync(client, AuditsPath, new { delivery_provider = "webhook", retries = 0 });
        // Deciding on a retry that is not due yet also plans it again. In the nightly run, SpecificationTourTests checks that case.
        var delay = NightlyRun.IsActive ? 0 : 15;
        await PostJsonAsync(client, AuditsPath + "/retry-plan", new { retry_policy = new { retry_delay_minutes = delay } });

        await using var person = await fixture.SignInAsync("operator");
        await SendWorkerAlertAsync(person);
        var clicks = await ClickCounter.StartAtHomePageAsync(person);
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Settings", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Advanced", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Release assurance", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Ack Retry" }).ClickAsync();
        var dialog = person.Page.GetByRole(AriaRole.Dialog);
        var decision = dialog.GetByLabel("Decision");
        (await decision.Locator("option").AllInnerTextsAsync()).ShouldBe(["Accept", "Defer", "Escalate", "Resolve", "Dismiss"]);
        await decision.SelectOptionAsync("deferred");
        await dialog.GetByLabel("Reason").FillAsync("after the freeze");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Defer", Exact = true }).ClickAsync();
        await dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await ChooseOtherActionAsync(person, "Send audit package");
        await clicks.ConfirmDialogAsync("Send");
        await dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        // These two actions send nothing, so they need no confirmation.
        await clicks.ClickButtonAsync("Plan Audit Retry");
        await person.Page.GetByText("Plan recorded:").WaitForAsync();
        await clicks.ClickButtonAsync("Run Audit Worker");
        (await clicks.GetCountAsync()).ShouldBe(11);

        await person.Page.GetByText("Dry run recorded:").WaitForAsync();
        await ChooseOtherActionAsync(person, "Send accepted retries");
        var live = await person.Page.RunAndWaitForResponseAsync(
            () => dialog.GetByRole(AriaRole.Button, new() { Name = "Send", Exact = true }).ClickAsync(), "**/worker-run");
        (await live.JsonAsync())!.Value.GetProperty("run").GetProperty("dry_run").GetBoolean().ShouldBeFalse();

        var rows = await client.GetFromJsonAsync<JsonElement>($"{DrillsPath}?acknowledgement_state=deferred");
        var acknowledgement = rows.GetProperty("items")[0].GetProperty("retry_acknowledgement");
        (acknowledgement.GetProperty("acknowledged_by").GetString(), acknowledgement.GetProperty("notes").GetString()).ShouldBe(("operator", "after the freeze"));

        // The toasts cover a part of the table.
        await person.Page.ReloadAsync();
        await person.WaitUntilLoadedAsync();
        (await PageQualityChecker.FindProblemsAsync(person, "console-assurance")).ShouldBeEmpty();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Review the evidence" }).ClickAsync();
        var evidence = person.Page.Locator(".drill-evidence");
        await Assertions.Expect(evidence).Not.ToContainTextAsync("Retry plan");
        await Assertions.Expect(evidence).ToContainTextAsync("Ack audit worker health");
        await Assertions.Expect(evidence).ToContainTextAsync("Retry acknowledgement");
        await Assertions.Expect(evidence).Not.ToContainTextAsync("gord");
        await AcceptAndSendAsync(person, failed.GetProperty("delivery_plan").GetProperty("delivery_id").ToString());
    }

    /// <summary>The retry is not due for 15 minutes, and a live run of this hour has already sent nothing.</summary>
    private async Task AcceptAndSendAsync(BrowserUser person, string deliveryId)
    {
        var page = person.Page;
        var dialog = page.GetByRole(AriaRole.Dialog);

        // A health alert names the failed delivery too.
        int CountRequests() => fixture.Receiver.Requests.Count(request => request.Body.Contains(deliveryId) && !request.Body.Contains("health_id"));
        await page.GetByRole(AriaRole.Button, new() { Name = "Ack Retry" }).ClickAsync();
        await dialog.GetByLabel("Reason").FillAsync("The receiver is back.");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Accept", Exact = true }).ClickAsync();
        await dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        CountRequests().ShouldBe(1, "accepting sends nothing");

        foreach (var expected in new[] { "The retry worker sent", "The retry worker was not started" })
        {
            await ChooseOtherActionAsync(person, "Send accepted retries");
            await dialog.GetByRole(AriaRole.Button, new() { Name = "Send", Exact = true }).ClickAsync();
            await page.GetByText(expected).WaitForAsync();
            await dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
            CountRequests().ShouldBe(2);
        }

        await page.GetByText("Notification retry worker: healthy.").WaitForAsync();
    }

    private static async Task ChooseOtherActionAsync(BrowserUser person, string action)
    {
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "More actions" }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Menuitem, new() { Name = action }).ClickAsync();
    }

    private static async Task SendWorkerAlertAsync(BrowserUser person)
    {
        await person.Page.GotoAsync("/assurance");
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Send Worker Alert", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Send", Exact = true }).ClickAsync();
        await person.Page.GetByText("Alert sent.").WaitForAsync();
    }

    private static async Task<JsonElement> PostJsonAsync(HttpClient client, string path, object body)
    {
        using var response = await client.PostAsJsonAsync(path, body);
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }
}
