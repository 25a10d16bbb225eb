using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Verifies that untrusted text is always rendered as text, and that one tenant cannot see another tenant's data.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class HostileTextTests(ConsoleFixture fixture)
{
    private const string Ticket = "INC-<svg onload=alert(3)>";

    [Fact]
    public async Task Console_MarkupInUntrustedText_IsRenderedAsText()
    {
        var (first, second) = (fixture.SignInAsync("operator"), fixture.SignInAsync("approver"));
        await using var operators = await first;
        await using var approver = await second;
        foreach (var page in new[] { operators.Page, approver.Page })
            page.Dialog += (_, dialog) => throw new InvalidOperationException("a script ran: " + dialog.Message);
        var session = await operators.StartSessionAsync("rb-hostile", Ticket);
        await operators.WaitForStateAsync("Waiting for approval");
        (await operators.Page.Locator(".workspace-header .ticket-link").InnerTextAsync()).ShouldBe(Ticket);

        await approver.Page.GotoAsync("/approvals");
        var item = await approver.OpenRequestAsync(Ticket);
        // The right-to-left override character is shown as its code point, so that the approver reads the command that will really run.
        (await item.Locator(".command").InnerTextAsync()).ShouldContain("U+202Egnp.exe");
        await item.GetByLabel("Comment").FillAsync("<iframe src=javascript:alert(4)>");
        await item.GetByRole(AriaRole.Button, new() { Name = "Approve" }).ClickAsync();

        await operators.WaitForStateAsync("Completed");
        (await operators.OutputRows.First.InnerTextAsync()).ShouldStartWith("<script>document.title='owned'</script><img src=x onerror=alert(2)>");
        await operators.Page.GotoAsync("/executions?show=all");
        await operators.Page.GetByRole(AriaRole.Link, new() { Name = Ticket }).WaitForAsync();
        await approver.Page.GotoAsync("/approvals?show=decided");
        await approver.OpenRequestAsync(Ticket);
        await approver.Page.GetByText("<iframe src=javascript:alert(4)>").WaitForAsync();
        (await operators.Page.TitleAsync()).ShouldNotContain("owned");

        await using var otherTenant = await fixture.SignInAsync("other_tenant");
        otherTenant.IsExpectedError = error => error.Contains("404", StringComparison.Ordinal);
        await otherTenant.Page.GotoAsync("/");
        await otherTenant.Page.GetByText("No runs yet").WaitForAsync();
        await otherTenant.Page.GotoAsync($"/executions/{session}");
        await otherTenant.Page.GetByText("This item does not exist or belongs to another tenant.").WaitForAsync();
    }
}
