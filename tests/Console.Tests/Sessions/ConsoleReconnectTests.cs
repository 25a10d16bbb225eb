using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>Tests an open page when the API goes down and comes back.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleReconnectTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task SessionPage_ApiKilledDuringOutput_ReconnectsAndShowsEachLineOnce()
    {
        await using var person = await fixture.SignInAsync("operator");
        // The browser logs errors for the connections that are refused during the outage.
        person.IsExpectedError = error =>
            error.Contains("ERR_", StringComparison.Ordinal) || error.Contains("WebSocket connection", StringComparison.Ordinal);
        await person.StartSessionAsync("rb-lines", "INC-3001");
        await person.Page.Locator(".log-text", new() { HasText = "line " }).First.WaitForAsync();

        RunningInstallation.SendSignal(fixture.Installation.ApiProcess, "KILL");
        await fixture.Installation.ApiProcess.WaitForExitAsync();
        await person.Page.Locator(".workspace-header").GetByText("Reconnecting…").WaitForAsync();
        await fixture.Installation.StartApiAsync();

        await person.WaitForStateAsync("Completed");
        await person.Page.SetViewportSizeAsync(1360, 2400);
        await person.WaitForOutputAsync(Enumerable.Range(1, 60).Select(n => $"line {n}"));
    }
}
