using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Schedules;

/// <summary>Tests what saving a schedule says about its runs, on a server without notification channels.</summary>
[Collection(ApiCollection.Name)]
public sealed class ScheduleOutlookTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("dev-flex", "dev", 0)]
    [InlineData("prod-standard", "prod", 1)]
    public async Task Schedule_SavedShownOrPreviewed_SaysWhetherRunsWaitAndThatNobodyIsNotified(string profile, string environment, int approvals)
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-disk", "  - {name: Disk, command: [df, -h]}\n");
        var body = new { runbook_id = "rb-disk", environment_profile = profile, cron = "0 3 1 1 *" };

        TestApiResponse[] responses =
        [
            await tenant.Operator.PostAsync("/api/v1/schedules/preview", body),
            await tenant.Operator.PutAsync("/api/v1/schedules/nightly", body),
            await tenant.Viewer.GetAsync("/api/v1/schedules/nightly"),
        ];

        foreach (var outlook in responses.Select(response => response["outlook"]))
        {
            (outlook.GetProperty("environment").GetString(), outlook.GetProperty("approvals").GetArrayLength()).ShouldBe((environment, approvals));
            outlook.GetProperty("time_limit").GetString().ShouldBe("5m");
            outlook.GetProperty("failure_channels").GetArrayLength().ShouldBe(0);
            outlook.GetProperty("next_command").GetString().ShouldBe("cavra notification channel add alerts");
        }
    }

    [Fact]
    public async Task Schedule_RunbookIsArchivedOrRemoved_IsListedAsBlocked()
    {
        const string Runbook = "/api/v1/runbooks/rb-disk";
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-disk", "  - {name: Disk, command: [df, -h]}\n");
        await tenant.Operator.PutAsync("/api/v1/schedules/nightly", new { runbook_id = "rb-disk", environment_profile = "dev-flex", cron = "0 3 1 1 *" });
        (await ListAsync()).ShouldNotContain("blocked");

        await tenant.Admin.PostAsync($"{Runbook}/retire", new { reason = "old" });
        (await ListAsync()).ShouldMention("blocked ... runbook restore");

        await tenant.Admin.DeleteAsync(Runbook);
        (await ListAsync()).ShouldMention("blocked ... runbook apply");

        async Task<string> ListAsync() => (await tenant.Viewer.GetAsync("/api/v1/schedules")).Text;
    }

    [Fact]
    public async Task ScheduledChange_StoredBeforeVersion1_StartsWithItsDefaultTicketEvenAfterAnEdit()
    {
        var tenant = fixture.CreateTenant();
        await tenant.IntroduceApproversAsync();
        await tenant.SaveRunbookAsync("rb-mark", "  - {name: Mark, command: [touch, /work/a], rollback: {command: [rm, /work/a]}}\n");
        var schedule = new { runbook_id = "rb-mark", environment_profile = "prod-standard", cron = "0 3 1 1 *" };
        await tenant.Operator.PutAsync("/api/v1/schedules/after-v1", schedule);
        await tenant.Host.ExecuteSqlAsync("""
            INSERT INTO schedules (tenant_id, name, version, schedule, decided_at, runs, is_ticket_accepted)
            SELECT tenant_id, 'early', version, replace(schedule::text, 'after-v1', 'early')::json, decided_at, runs, true
            FROM schedules WHERE name = 'after-v1'
            """);

        var edited = await tenant.Operator.PutAsync("/api/v1/schedules/early", schedule with { cron = "0 4 1 1 *" });

        edited.Text.ShouldNotContain("needs a ticket");
        (await tenant.Operator.PostAsync("/api/v1/schedules/early/run", new { })).Status.ShouldBe(201);
        (await tenant.Operator.PostAsync("/api/v1/schedules/after-v1/run", new { })).ShouldBeProblem(422, "ticket_required");
        await tenant.SaveRunbookAsync("rb-other", "  - {name: Mark, command: [touch, /work/b], rollback: {command: [rm, /work/b]}}\n");
        (await tenant.Operator.PutAsync("/api/v1/schedules/early", schedule with { runbook_id = "rb-other" })).Text.ShouldContain("needs a ticket");
        (await tenant.Operator.GetAsync("/api/v1/schedules/early")).Text.ShouldContain("needs a ticket");
    }

    [Theory]
    [InlineData("settings: {missing_ticket: refuse}", "ticket_required")]
    [InlineData("""requirements: [{id: real, when: "ticket.startsWith('auto:')", deny: Use a ticket}]""", "policy_denied")]
    [InlineData("""requirements: [{id: real, when: "ticket.startsWith('SCHEDULE-')", deny: Use a ticket}]""", "policy_denied")]
    public async Task ScheduledChange_PolicyRequiresTicket_IsRefusedUntilItHasOne(string policy, string code)
    {
        const string Path = "/api/v1/schedules/nightly";
        var tenant = fixture.CreateTenant();
        await tenant.IntroduceApproversAsync();
        await tenant.AcceptPolicyAsync($"preset: team\n{policy}");
        await tenant.SaveRunbookAsync("rb-mark", "  - {name: Mark, command: [touch, /work/a], rollback: {command: [rm, /work/a]}}\n");
        Task<TestApiResponse> SaveAsync(string? ticket) => tenant.Operator.PutAsync(
            Path, new { runbook_id = "rb-mark", environment_profile = "prod-standard", cron = "0 3 1 1 *", ticket_id = ticket });

        (await SaveAsync(null))["outlook"].GetProperty("problem").GetString().ShouldNotBeNull().ShouldContain("ticket");
        (await tenant.Operator.PostAsync($"{Path}/run", new { }))["code"].GetString().ShouldBe(code);

        await SaveAsync("CHG-7");
        (await tenant.Operator.PostAsync($"{Path}/run", new { })).Status.ShouldBe(201);
    }
}
