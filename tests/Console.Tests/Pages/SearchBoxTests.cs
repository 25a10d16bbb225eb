using Cavra.Actors.ConsoleTests.Browser;

namespace Cavra.Actors.ConsoleTests.Pages;

[Collection(ConsoleCollection.Name)]
public sealed class SearchBoxTests(ConsoleFixture fixture)
{
    [Theory]
    [InlineData("viewer", "/executions", "Command, target or ticket")]
    [NightlyData("auditor", "/audit", "Search all fields")]
    public async Task SearchBox_PauseBetweenWords_KeepsBothWords(string role, string path, string label)
    {
        await using var person = await fixture.SignInAsync(role);
        var page = person.Page;
        await page.GotoAsync(path);
        var search = page.GetByLabel(label, new() { Exact = true });

        await search.PressSequentiallyAsync("disk ");
        // Wait until the list has searched for the first word.
        await page.WaitForFunctionAsync("() => new URLSearchParams(location.search).get('text') === 'disk'");
        await person.WaitUntilLoadedAsync();
        await search.PressSequentiallyAsync("full");
        await page.WaitForFunctionAsync("() => new URLSearchParams(location.search).get('text') === 'disk full'");

        (await search.InputValueAsync()).ShouldBe("disk full");
    }
}
