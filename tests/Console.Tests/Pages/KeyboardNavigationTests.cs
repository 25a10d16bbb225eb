using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Tests using the console without a mouse.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class KeyboardNavigationTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task KeyboardShortcuts_NavigateConsoleWithoutMouse()
    {
        await using var person = await fixture.SignInAsync("viewer");
        var keyboard = person.Page.Keyboard;
        await person.Page.GotoAsync("/");
        await person.WaitUntilLoadedAsync();
        await keyboard.PressAsync("g");
        await keyboard.PressAsync("r");
        await person.Page.GetByRole(AriaRole.Heading, new() { Name = "Runbooks", Exact = true }).WaitForAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Count slowly" }).WaitForAsync();
        await keyboard.PressAsync("j");
        await keyboard.PressAsync("Enter");
        await person.Page.Locator("h1:not(:text-is('Runbooks'))").WaitForAsync();
        await keyboard.PressAsync("Control+k");
        await keyboard.TypeAsync("workers");
        await keyboard.PressAsync("Enter");
        await person.Page.Locator("[data-worker]").First.WaitForAsync();
        await keyboard.PressAsync("?");
        (await person.Page.GetByRole(AriaRole.Dialog, new() { Name = "Keyboard" }).InnerTextAsync()).ShouldContain("Follow the output");
        await keyboard.PressAsync("Escape");
        await person.Page.GetByRole(AriaRole.Dialog).WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }
}
