using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>Tests browser notifications. A stand-in records them, because a headless browser does not display them.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class FollowTests(ConsoleFixture fixture)
{
    private const string StandIn = """
        window.told = []
        window.asked = 0
        window.Notification = class {
          static permission = localStorage.getItem('granted') ?? 'default'
          static async requestPermission() {
            window.asked++
            localStorage.setItem('granted', 'granted')
            return (Notification.permission = 'granted')
          }
          constructor(title) { window.told.push(title) }
          close() {}
        }
        """;

    [Fact]
    public async Task FollowedRun_IsToldOfWhenItEnds_OnWhateverPage()
    {
        using var operators = fixture.Installation.Client("operator");
        var id = await Samples.Start(operators, "rb-gated", "INC-7401");
        await using var person = await Open("approver");
        await person.Page.GotoAsync($"/executions/{id}");
        await person.SeesState("Waiting for approval");
        (await person.Page.EvaluateAsync<int>("() => window.asked")).ShouldBe(0, "nobody is asked before the click");

        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Notify me", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "You will be notified" }).WaitForAsync();
        (await person.Page.EvaluateAsync<int>("() => window.asked")).ShouldBe(1);
        await person.Page.GotoAsync("/runbooks");
        using var cancelled = await operators.PostAsync(
            new Uri($"/api/v1/executions/{id}/cancel", UriKind.Relative), new StringContent("""{"reason":"r"}""", null, "application/json"));

        await Told(person, "INC-7401 was cancelled");
        await person.Page.GotoAsync("/executions");
        await person.Page.GetByText("Notify me").ClickAsync();
        (await person.Page.GetByText("followed run").CountAsync()).ShouldBe(0, "it has ended");
    }

    [Fact]
    public async Task ApproverWhoWantsToKnow_IsToldOfANewApproval()
    {
        await using var person = await Open("approver");
        await person.Page.GotoAsync("/executions");
        await person.Page.GetByText("Notify me").ClickAsync();
        var first = person.Page.WaitForResponseAsync(r => r.Url.Contains("/approvals?state=open&limit=200", StringComparison.Ordinal));
        await person.Page.GetByLabel("When an approval is waiting for me").CheckAsync();
        await first;

        using var operators = fixture.Installation.Client("operator");
        await Samples.Start(operators, "rb-gated", "INC-7402");

        await Told(person, "INC-7402 is waiting for your approval");
    }

    private async Task<Person> Open(string subject)
    {
        var person = await fixture.SignIn(subject);
        await person.Page.AddInitScriptAsync(StandIn);
        return person;
    }

    private static async Task Told(Person person, string title) =>
        await person.Page.WaitForFunctionAsync("title => window.told.includes(title)", title);
}
