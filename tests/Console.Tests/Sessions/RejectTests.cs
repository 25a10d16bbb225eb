using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>Tests rejecting an approval on a phone, and the rollback that follows.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class RejectTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task RejectedOnATelephone_ThenRolledBackByTheOperator_Fails()
    {
        await using var operators = await fixture.SignIn("operator2");
        var session = await operators.Start("rb-undo", "INC-2001");
        await operators.SeesState("Waiting for approval");

        await using var telephone = await fixture.SignIn("approver2", width: 360, height: 740);
        await telephone.Page.GotoAsync($"/executions/{session}");
        var banner = telephone.Page.GetByRole(AriaRole.Region, new() { Name = "Approval" });
        await banner.GetByRole(AriaRole.Button, new() { Name = "Reject" }).ClickAsync();
        await banner.GetByText("Add a comment that tells the requester why").WaitForAsync();
        await banner.GetByLabel("Comment").FillAsync("The replica is behind.");
        await banner.GetByRole(AriaRole.Button, new() { Name = "Reject" }).ClickAsync();
        await telephone.SeesState("Paused");
        (await telephone.Page.EvaluateAsync<int>("document.documentElement.scrollWidth")).ShouldBeLessThanOrEqualTo(360);

        await operators.SeesState("Paused");
        await operators.Page.GetByRole(AriaRole.Button, new() { Name = "More actions" }).ClickAsync();
        await operators.Page.GetByRole(AriaRole.Button, new() { Name = "Roll back" }).ClickAsync();
        var dialog = operators.Page.GetByRole(AriaRole.Dialog);
        (await dialog.GetByRole(AriaRole.Button, new() { Name = "Roll back" }).IsDisabledAsync()).ShouldBeTrue("nothing is done without a reason");
        await operators.Page.Keyboard.TypeAsync("rejected: the replica is behind");
        (await dialog.GetByLabel("Reason").InputValueAsync()).ShouldBe("rejected: the replica is behind", "one types at once, without a click");
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Roll back" }).ClickAsync();
        await operators.SeesState("Failed");
        await operators.SeesOutput(["prepared", "taken back"]);
        await operators.Page.Locator(".step[data-step='1'][data-state=rolled_back]").WaitForAsync();
    }
}
