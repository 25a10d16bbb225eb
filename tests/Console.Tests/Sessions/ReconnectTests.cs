using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ConsoleTests.Sessions;

/// <summary>Tests an open page when the API goes down and comes back.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ReconnectTests(ConsoleFixture fixture)
{
    [Fact]
    public async Task ApiKilledWhileAStepWrites_ThePageComesBack_WithEachLineOnce()
    {
        await using var person = await fixture.SignIn("operator");
        // The browser logs errors for the connections that are refused during the outage.
        person.Expected = complaint =>
            complaint.Contains("ERR_", StringComparison.Ordinal) || complaint.Contains("WebSocket connection", StringComparison.Ordinal);
        await person.Start("rb-lines", "INC-3001");
        await person.Page.Locator(".log-text", new() { HasText = "line " }).First.WaitForAsync();

        RunningInstallation.Signal(fixture.Installation.Api, "KILL");
        await fixture.Installation.Api.WaitForExitAsync();
        await person.Page.Locator(".workspace-header").GetByText("Reconnecting…").WaitForAsync();
        await fixture.Installation.StartApi();

        await person.SeesState("Completed");
        await person.Page.SetViewportSizeAsync(1360, 2400);
        await person.SeesOutput(Enumerable.Range(1, 60).Select(n => $"line {n}"));
    }
}
