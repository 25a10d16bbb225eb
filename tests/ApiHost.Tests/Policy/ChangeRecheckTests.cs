namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>Verifies that the change record is fetched again just before a run's first mutating step.</summary>
[Trait("Tier", "Slow")]
public sealed class ChangeRecheckTests(ChangeRecordTests.ChangeRecordFixture fixture) : IClassFixture<ChangeRecordTests.ChangeRecordFixture>
{
    [Theory]
    [InlineData("CHG0040001", "approved", "-1", 1, null)]
    [InlineData("CHG0040002", "approved", "4", 1, "Change record CHG0040002 is cancelled")]
    [InlineData("CHG0040003", "rejected", "-1", 1, "Change record CHG0040003 is not approved")]
    [InlineData("CHG0040004", "approved", "-1", -1, "The change window for CHG0040004 closed at")]
    public async Task ChangeRecheck_RecordUpdatedWhileSessionWaits_UsesCurrentRecord(
        string ticket, string approval, string state, int hours, string? denial)
    {
        var (tenant, now) = (fixture.Tenant, DateTimeOffset.UtcNow);
        await tenant.SaveRunbookAsync("rb-locked", "  - {name: Change, command: [/bin/touch, /tmp/x], targets: ['service:web'], confidence_score: 0.99}\n");
        fixture.Systems.ChangeWindows[ticket] = ("approved", now.AddHours(-2), now.AddHours(1));
        var id = await tenant.StartSessionAsync("rb-locked", ticket);

        fixture.Systems.ChangeWindows[ticket] = (approval, now.AddHours(-2), now.AddHours(hours));
        fixture.Systems.ChangeStates[ticket] = state;
        await using var worker = await tenant.ConnectWorkerAsync("w-" + ticket.ToLowerInvariant());
        _ = worker.CompleteAllCommandsAsync();

        await tenant.Viewer.WaitForStateAsync(id, denial is null ? "completed" : "failed");
        var events = (await tenant.Viewer.GetAsync($"/api/v1/executions/{id}/events?since=0&limit=1000")).Text;
        events.Contains("step.started", StringComparison.Ordinal).ShouldBe(denial is null);
        if (denial is not null) events.ShouldContain(denial);
    }
}
