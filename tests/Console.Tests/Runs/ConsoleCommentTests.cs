using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

[Collection(ConsoleCollection.Name)]
public sealed class ConsoleCommentTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Comment_IsShownToOthersAsTextUntilWithdrawn()
    {
        await VolumeRunbook.SaveAsync(fixture);
        var id = await VolumeRunbook.RunToCompletionAsync(fixture, "INC-7301", "/srv");
        await using var author = await fixture.SignInAsync("operator");
        await using var reader = await fixture.SignInAsync("viewer");
        var address = $"/executions/{id}?tab=timeline";
        await author.Page.GotoAsync(address);
        await reader.Page.GotoAsync(address);

        await author.Page.GetByLabel("Your comment").FillAsync("<img src=x onerror=alert(1)> was it");
        await author.Page.GetByRole(AriaRole.Region, new() { Name = "Comments" }).GetByRole(AriaRole.Button, new() { Name = "Comment" }).ClickAsync();

        // The reader's page fetches the comment without a reload.
        await reader.Page.Locator(".comment-text", new() { HasText = "<img src=x onerror=alert(1)> was it" }).WaitForAsync();
        await reader.Page.Locator(".remark").WaitForAsync(new() { State = WaitForSelectorState.Attached });
        (await reader.Page.GetByLabel("Your comment").CountAsync()).ShouldBe(0, "viewers read");
        (await reader.Page.GetByRole(AriaRole.Button, new() { Name = "Withdraw" }).CountAsync()).ShouldBe(0);
        (await PageLayoutChecker.FindProblemsAsync(reader.Page)).ShouldBeEmpty();

        await author.Page.GetByRole(AriaRole.Button, new() { Name = "Withdraw" }).ClickAsync();
        await author.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Withdraw" }).ClickAsync();

        await reader.Page.ReloadAsync();
        await reader.Page.GetByText("withdrawn", new() { Exact = true }).WaitForAsync();
        (await reader.Page.Locator(".comment-text").CountAsync()).ShouldBe(0);
    }
}
