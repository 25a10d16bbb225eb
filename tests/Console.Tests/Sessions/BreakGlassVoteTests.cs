using System.Net.Http.Json;
using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>
/// With break-glass access, an admin can approve alone. An admin who is also an approver must choose which role the vote uses.
/// </summary>
[Collection(ConsoleCollection.Name)]
public sealed class BreakGlassVoteTests(ConsoleFixture fixture)
{
    private const string Ticket = "INC-3100";

    [Fact]
    public async Task AdministratorWhoIsAnApproverToo_IsAskedInWhichRole_AndSeesWhatWasFound()
    {
        using var operators = fixture.Installation.Client("operator");
        var session = await Samples.Start(operators, "rb-undo", Ticket);
        var glass = await BreakGlass();
        await using var both = await fixture.SignInAs("both", "admin", "approver", "sre");
        await both.Page.GotoAsync("/approvals");
        var card = both.Page.Locator(".approval-card", new() { HasText = Ticket });

        (await card.GetByRole(AriaRole.Group, new() { Name = "Output of earlier steps" }).InnerTextAsync()).ShouldContain("prepared");
        await card.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        await card.GetByText("Select the role you are reviewing as.").WaitForAsync();
        await card.GetByLabel("Admin with break-glass access").CheckAsync();
        await card.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        await both.Page.GetByText("Approved.").WaitForAsync();

        var run = await operators.GetFromJsonAsync<JsonElement>(new Uri($"/api/v1/executions/{session}", UriKind.Relative));
        var vote = run.GetProperty("approvals").EnumerateArray().Last().GetProperty("votes")[0];
        (vote.GetProperty("role").GetString(), vote.TryGetProperty("break_glass", out _)).ShouldBe(("admin", true));
        var right = $"both under break-glass {glass}, in place of 1 approver";
        await both.Page.GotoAsync($"/executions/{session}?step=2");
        await both.Page.Locator(".step-detail").GetByText(right).WaitForAsync();
        await both.Page.GotoAsync($"/executions/{session}?tab=events");
        await both.Page.GetByText($"both approved under break-glass {glass}").WaitForAsync();
        await using (var reader = await fixture.SignIn("auditor"))
        {
            await reader.Page.GotoAsync("/audit?tab=report&environment=dev");
            await reader.Page.GetByRole(AriaRole.Region, new() { Name = $"Run {session}", Exact = true }).GetByText(right).WaitForAsync();
        }

        using var auditor = fixture.Installation.Client("auditor");
        using var closed = await auditor.PostAsJsonAsync($"/api/v1/break-glass/{glass}/review", new { notes = "used once" });
        closed.IsSuccessStatusCode.ShouldBeTrue(await closed.Content.ReadAsStringAsync());
    }

    private async Task<string> BreakGlass()
    {
        using var first = fixture.Installation.Client("admin");
        using var second = fixture.Installation.Client("admin2");
        using var asked = await first.PostAsJsonAsync("/api/v1/break-glass", new { ticket_id = Ticket, reason = "nobody else is awake", hours = 1 });
        var text = await asked.Content.ReadAsStringAsync();
        asked.IsSuccessStatusCode.ShouldBeTrue(text);
        var id = JsonDocument.Parse(text).RootElement.GetProperty("break_glass_id").GetString()!;
        using var confirmed = await second.PostAsJsonAsync($"/api/v1/break-glass/{id}/confirm", new { });
        confirmed.IsSuccessStatusCode.ShouldBeTrue(await confirmed.Content.ReadAsStringAsync());
        return id;
    }
}
