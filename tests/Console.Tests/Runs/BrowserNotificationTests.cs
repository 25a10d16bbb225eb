using Cavra.Actors.ConsoleTests.Browser;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Runs;

/// <summary>Tests browser notifications. A stand-in records them, because a headless browser does not display them.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class BrowserNotificationTests(ConsoleFixture fixture)
{
    private const string NotificationStandInScript = """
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
    public async Task Notification_FollowedSessionEnds_IsShownOnAnyPage()
    {
        using var operators = fixture.Installation.CreateClient("operator");
        var id = await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-7401");
        await using var person = await SignInWithNotificationStandInAsync("approver");
        await person.Page.GotoAsync($"/executions/{id}");
        await person.WaitForStateAsync("Waiting for approval");
        (await person.Page.EvaluateAsync<int>("() => window.asked")).ShouldBe(0, "nobody is asked before the click");

        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Notify me", Exact = true }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Button, new() { Name = "You will be notified" }).WaitForAsync();
        (await person.Page.EvaluateAsync<int>("() => window.asked")).ShouldBe(1);
        await person.Page.GotoAsync("/runbooks");
        using var cancelled = await operators.PostAsync(
            new Uri($"/api/v1/executions/{id}/cancel", UriKind.Relative), new StringContent("""{"reason":"r"}""", null, "application/json"));

        await WaitForNotificationAsync(person, "INC-7401 was cancelled");
        await person.Page.GotoAsync("/executions");
        await person.Page.GetByText("Notify me").ClickAsync();
        (await person.Page.GetByText("followed run").CountAsync()).ShouldBe(0, "it has ended");
    }

    [Fact]
    public async Task Notification_ApproverOptedIn_IsShownForNewApproval()
    {
        await using var person = await SignInWithNotificationStandInAsync("approver");
        await person.Page.GotoAsync("/executions");
        await person.Page.GetByText("Notify me").ClickAsync();
        var initialFetch = person.Page.WaitForResponseAsync(r => r.Url.Contains("/approvals?state=open&limit=200", StringComparison.Ordinal));
        await person.Page.GetByLabel("When an approval is waiting for me").CheckAsync();
        await initialFetch;

        using var operators = fixture.Installation.CreateClient("operator");
        await ConsoleTestRunbooks.StartSessionAsync(operators, "rb-gated", "INC-7402");

        await WaitForNotificationAsync(person, "INC-7402 is waiting for your approval");
    }

    private async Task<BrowserUser> SignInWithNotificationStandInAsync(string subject)
    {
        var person = await fixture.SignInAsync(subject);
        await person.Page.AddInitScriptAsync(NotificationStandInScript);
        return person;
    }

    private static async Task WaitForNotificationAsync(BrowserUser person, string title) =>
        await person.Page.WaitForFunctionAsync("title => window.told.includes(title)", title);
}
