using Cavra.Actors.ConsoleTests.Browser;

namespace Cavra.Actors.ConsoleTests.Pages;

[Collection(ConsoleCollection.Name)]
public sealed class SearchTests(ConsoleFixture fixture)
{
    [Theory]
    [InlineData("viewer", "/executions", "Ticket, runbook or user")]
    [InlineData("auditor", "/audit", "Search all fields")]
    public async Task WhoPausesBetweenTwoWords_KeepsBoth(string role, string list, string label)
    {
        await using var person = await fixture.SignIn(role);
        var page = person.Page;
        await page.GotoAsync(list);
        var search = page.GetByLabel(label, new() { Exact = true });

        await search.PressSequentiallyAsync("disk ");
        // Wait until the list has searched for the first word.
        await page.WaitForFunctionAsync("() => new URLSearchParams(location.search).get('text') === 'disk'");
        await person.Loaded();
        await search.PressSequentiallyAsync("full");
        await page.WaitForFunctionAsync("() => new URLSearchParams(location.search).get('text') === 'disk full'");

        (await search.InputValueAsync()).ShouldBe("disk full");
    }
}
