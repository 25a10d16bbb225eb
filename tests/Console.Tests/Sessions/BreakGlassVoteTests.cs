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
    public async Task Approve_AdminWhoIsAlsoApprover_MustSelectRole()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var session = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-undo", Ticket);
        var breakGlassId = await ActivateBreakGlassAsync();
        await using var adminApprover = await fixture.SignInWithRolesAsync("both", "admin", "approver", "sre");
        await adminApprover.Page.GotoAsync("/approvals");
        var card = await adminApprover.OpenRequestAsync(Ticket);

        (await card.GetByRole(AriaRole.Group, new() { Name = "Output of earlier steps" }).InnerTextAsync()).ShouldContain("prepared");
        await card.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        await card.GetByText("Select a role for this review.").WaitForAsync();
        await card.GetByLabel("Admin with break-glass access").CheckAsync();
        await card.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();
        await adminApprover.Page.GetByText("Approved.").WaitForAsync();

        var run = await operators.GetFromJsonAsync<JsonElement>(new Uri($"/api/v1/executions/{session}", UriKind.Relative));
        var vote = run.GetProperty("approvals").EnumerateArray().Last().GetProperty("votes")[0];
        (vote.GetProperty("role").GetString(), vote.TryGetProperty("break_glass", out _)).ShouldBe(("admin", true));
        var voteSummary = $"both using break-glass access {breakGlassId} (normally requires 1 approver)";
        await adminApprover.Page.GotoAsync($"/executions/{session}?step=2");
        await adminApprover.Page.Locator(".step-detail").GetByText(voteSummary).WaitForAsync();
        await adminApprover.Page.GotoAsync($"/executions/{session}?tab=events");
        await adminApprover.Page.GetByText($"both approved using break-glass access {breakGlassId}").WaitForAsync();
        await using (var reader = await fixture.SignInAsync("auditor"))
        {
            await reader.Page.GotoAsync("/audit?tab=report&environment=dev&show=all");
            await reader.Page.GetByRole(AriaRole.Region, new() { Name = $"Run {session}", Exact = true }).GetByText(voteSummary).WaitForAsync();
        }

        using var auditor = fixture.Installation.CreateClient("auditor");
        using var closed = await auditor.PostAsJsonAsync($"/api/v1/break-glass/{breakGlassId}/review", new { notes = "used once" });
        closed.IsSuccessStatusCode.ShouldBeTrue(await closed.Content.ReadAsStringAsync());
    }

    private async Task<string> ActivateBreakGlassAsync()
    {
        using var first = fixture.Installation.CreateClient("admin");
        using var second = fixture.Installation.CreateClient("admin2");
        using var requested = await first.PostAsJsonAsync("/api/v1/break-glass", new { ticket_id = Ticket, reason = "nobody else is awake", hours = 1 });
        var text = await requested.Content.ReadAsStringAsync();
        requested.IsSuccessStatusCode.ShouldBeTrue(text);
        var id = JsonDocument.Parse(text).RootElement.GetProperty("break_glass_id").GetString()!;
        using var confirmed = await second.PostAsJsonAsync($"/api/v1/break-glass/{id}/confirm", new { });
        confirmed.IsSuccessStatusCode.ShouldBeTrue(await confirmed.Content.ReadAsStringAsync());
        return id;
    }
}
