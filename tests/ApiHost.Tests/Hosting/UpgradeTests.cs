using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Hosting;

/// <summary>Tests this release on the database of an earlier release that has a session waiting for approval.</summary>
[Trait("Tier", "Slow")]
public sealed class UpgradeTests
{
    /// <summary>Removes the fields that approvals from even older releases do not have.</summary>
    private const string WithoutLaterMembers =
        "UPDATE approval_tasks SET task = (task::jsonb #- '{request,steps}' #- '{request,rules}' #- '{votes}')::json";

    [Theory]
    [InlineData(null)]
    [InlineData(WithoutLaterMembers)]
    public async Task F04_ApprovalThatWaitedAcrossTheUpgrade_CanBeDecided(string? change)
    {
        await using var database = await StoredFormats.RestoreAsync(StoredFormats.All[0]);
        if (change is not null) await database.ExecuteAsync(change);
        // Set the clock back, because the approval's 30-minute deadline has long passed in real time.
        var offset = (DateTimeOffset.UtcNow - StoredFormats.FirstWrittenAt).TotalSeconds;
        await using var host = await TestHost.Start(
            new() { ["CLOCK_OFFSET"] = string.Create(CultureInfo.InvariantCulture, $"{(offset > 0 ? '-' : '+')}{Math.Abs(offset):0}s") },
            _ => database.OwnerConnectionString
        );
        var approver = host.Client(host.Api.DevFile.Tokens["approver"]);

        (await approver.Get("/api/v1/approvals")).Text.ShouldContain("appr-2-2");
        var decided = await approver.Post("/api/v1/executions/2/approve", new { step_number = 2, approved = true, notes = "after the upgrade" });

        decided.Status.ShouldBe(200, decided.Text);
        (await approver.Get("/api/v1/approvals")).Text.ShouldNotContain("appr-2-2");
    }

    [Fact]
    public async Task RemindersOfTheFirstRelease_AreKeptByOrleansAfterTheStart_EachOnce()
    {
        await using var database = await StoredFormats.RestoreAsync(StoredFormats.All[0]);
        await database.ExecuteAsync("""
            INSERT INTO reminders (grain_type, grain_key, name, start_at, period, version, next_due) VALUES
            ('drillschedule', 'demo/q1', 'drill-schedule', now() - interval '3 days', '1 day', 1, now() - interval '1 hour'),
            ('auditworker', 'demo', 'audit-worker', now(), '1 hour', 1, now() + interval '1 hour')
            """);

        await using var host = await TestHost.Start([], _ => database.OwnerConnectionString);

        (await database.ReadAsync("SELECT name FROM reminders")).ShouldBeEmpty();
        var taken = await database.ReadAsync("SELECT grainid || ' ' || remindername FROM orleans.orleansreminderstable");
        taken.ShouldContain("drillschedule/demo/q1 drill-schedule");
        taken.ShouldContain("auditworker/demo audit-worker");
        taken.ShouldContain("breakglass/demo break-glass");
        // The silo also registers this reminder at every start. That must not add a second row.
        taken.Count(r => r == "recovery/all overdue").ShouldBe(1);
        (
            await database.ReadAsync("SELECT remindername FROM orleans.orleansreminderstable WHERE starttime < now() - interval '1 minute'")
        ).ShouldBeEmpty();
    }
}
