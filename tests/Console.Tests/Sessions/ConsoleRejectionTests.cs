using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>Tests rejecting an approval on a phone, and the rollback that follows.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleRejectionTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Session_RejectedOnPhoneThenRolledBack_EndsAsFailed()
    {
        await using var operators = await fixture.SignInAsync("operator2");
        var session = await operators.StartSessionAsync("rb-undo", "INC-2001");
        await operators.WaitForStateAsync("Waiting for approval");

        await using var phone = await fixture.SignInAsync("approver2", width: 360, height: 740);
        await phone.Page.GotoAsync($"/executions/{session}");
        var banner = phone.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });
        await banner.GetByRole(AriaRole.Button, new() { Name = "Reject" }).ClickAsync();
        await banner.GetByText("Add a comment that tells the requester why").WaitForAsync();
        await banner.GetByLabel("Comment").FillAsync("The replica is behind.");
        await banner.GetByRole(AriaRole.Button, new() { Name = "Reject" }).ClickAsync();
        await phone.WaitForStateAsync("Paused");
        (await phone.Page.EvaluateAsync<int>("document.documentElement.scrollWidth")).ShouldBeLessThanOrEqualTo(360);

        await operators.WaitForStateAsync("Paused");
        await operators.Page.GetByRole(AriaRole.Button, new() { Name = "More actions" }).ClickAsync();
        await operators.Page.GetByRole(AriaRole.Menuitem, new() { Name = "Roll back" }).ClickAsync();
        var dialog = operators.Page.GetByRole(AriaRole.Dialog);
        (await dialog.GetByRole(AriaRole.Button, new() { Name = "Roll back" }).IsDisabledAsync()).ShouldBeTrue("nothing is done without a reason");
        await operators.Page.Keyboard.TypeAsync("rejected: the replica is behind");
        (await dialog.GetByLabel("Reason").InputValueAsync()).ShouldBe("rejected: the replica is behind", "one types at once, without a click");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Roll back" }).ClickAsync();
        await operators.WaitForStateAsync("Failed");
        await operators.WaitForOutputAsync(["prepared", "taken back"]);
        await operators.Page.Locator(".step[data-step='1'][data-state=rolled_back]").WaitForAsync();
    }
}
