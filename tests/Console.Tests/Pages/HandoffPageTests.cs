using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

[Collection(ConsoleCollection.Name)]
public sealed class HandoffPageTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task Handoff_OpenedFromPalette_ShowsTheApiResponse()
    {
        await using var person = await fixture.SignInAsync("operator");
        await person.Page.GotoAsync("/runbooks");
        await person.WaitUntilLoadedAsync();

        await person.Page.Keyboard.PressAsync("Control+k");
        await person.Page.Keyboard.TypeAsync("handoff");
        await person.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Option, new() { Name = "SaaS worker handoff" }).First.ClickAsync();

        await person.Page.GetByText("CAVRA API", new() { Exact = true }).WaitForAsync();
        (await person.Page.GetByLabel("Response JSON").InnerTextAsync()).ShouldContain("billing_monitoring");
    }
}
