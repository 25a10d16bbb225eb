using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Trials;
using Cavra.Actors.Queries;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Storage.Tests.Schema;

/// <summary>Tests upgrading and using a database of each released storage format.</summary>
public sealed class StorageFormatUpgradeTests
{
    public static TheoryData<string> Formats => [.. StoredFormats.AllFolders.Select(f => Path.GetFileName(f)!)];

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task F04_Open_DatabaseFromEarlierRelease_IsReadableAndWritable(string format)
    {
        await using var database = await RestoreDatabaseAsync(format);
        await using var storage = await OpenStorageAsync(database);
        var tenant = new TenantId("demo");

        var sessions = (await storage.Sessions.ListSessionsAsync(tenant, new(), default)).Items;
        sessions.ShouldNotBeEmpty();
        foreach (var session in sessions)
            SessionHistoryFold
                .BuildView((await storage.Journal.LoadHistoryAsync(session.SessionId)).ShouldNotBeNull())
                .ShouldNotBeNull()
                .State.ShouldBe(session.State);

        var approvals = await storage.Recovery.ListOpenApprovalsAsync(null, 100);
        approvals.ShouldNotBeEmpty();
        foreach (var id in approvals)
        {
            var task = (await storage.Approvals.LoadApprovalAsync(id)).ShouldNotBeNull();
            (await storage.Approvals.SaveApprovalAsync(task with { Version = task.Version + 1 }, [], [])).ShouldBe(AppendOutcome.Committed);
        }

        foreach (var worker in await storage.Workers.ListWorkersAsync())
            (await storage.Workers.SaveWorkerAsync(worker with { Version = worker.Version + 1 }, [])).ShouldBe(AppendOutcome.Committed);
        foreach (var access in await storage.BreakGlass.ListOpenItemsAsync(tenant))
            (await storage.BreakGlass.SaveItemAsync(access with { Version = access.Version + 1 }, [], [])).ShouldBe(AppendOutcome.Committed);
        (await storage.Runbooks.ListLatestVersionsAsync(tenant)).ShouldNotBeEmpty();
        (await storage.Credentials.ListForAllTenantsAsync(default)).ShouldNotBeEmpty();
    }

    /// <summary>The schedule was last updated after the upgrade to 1.0.0, so its age must come from the audit log.</summary>
    [Theory]
    [InlineData("2100-01-01", true)]
    [InlineData("2000-01-01", false)]
    public async Task Open_DefinitionsOfVersion1_AreMarkedOnlyIfStoredBeforeIt(string upgradedAt, bool isEarly)
    {
        await using var database = await RestoreDatabaseAsync("9");
        await database.ExecuteAsync($$"""
            UPDATE schema_migrations SET applied_at = '{{upgradedAt}}' WHERE version = 200;
            UPDATE schedules SET schedule = (schedule::jsonb || '{"updated_at":"2200-01-01T00:00:00.000Z"}')::json;
            INSERT INTO runbook_versions (tenant_id, runbook_id, version, digest, source, content_type, canonical, created_at, created_by)
            SELECT tenant_id, runbook_id, next, digest || edit, source, content_type, canonical, '2200-01-01', created_by
            FROM runbook_versions, (VALUES (2, ''), (3, 'edited')) AS later (next, edit) WHERE runbook_id IN ('rb-routine', 'rb-failed');
            UPDATE runbooks SET newest_version = 2 WHERE runbook_id = 'rb-routine';
            UPDATE runbooks SET newest_version = 3 WHERE runbook_id = 'rb-failed';
            """);
        var tenant = new TenantId("demo");

        await using var storage = await OpenStorageAsync(database);

        (await storage.Runbooks.ListLatestVersionsAsync(tenant)).ShouldAllBe(runbook => runbook.PredatesV1 == (isEarly && runbook.Version < 3));
        (await storage.Schedules.LoadScheduleAsync(tenant, "routine"))!.Schedule.IsTicketAccepted.ShouldBe(isEarly);
        var audited = await database.ReadFirstColumnAsync("SELECT object FROM audit_log WHERE action = 'schedule.ticket'");
        string.Concat(audited).ShouldBe(isEarly ? "schedule:routine" : "");
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task PolicyTrial_EarlierReleaseSessions_UnknownOnlyIfFactsMissing(string format)
    {
        const string PolicyPrefix = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: ";
        await using var database = await RestoreDatabaseAsync(format);
        await using var storage = await OpenStorageAsync(database);
        var tenant = new TenantId("demo");
        var sessions = await storage.PastSessions.ListSessionsAsync(tenant, default, new(0), 1000, default);
        var plans = await storage.PastSessions.GetPlansByDigestAsync(tenant, [.. sessions.Select(r => r.PlanDigest).Distinct()], default);

        var byCommand = RunPolicyTrial("[{id: none, effect: deny, reason: Nothing runs., programs: ['*'], profiles: [dev-flex]}]");
        var byPerson = RunPolicyTrial("[]\nrequirements: [{id: people, when: requester.kind == 'person', reads: true, deny: No}]");

        (byCommand.Runs, byCommand.Unknown).ShouldBe((sessions.Length, 0));
        byCommand.Changes.ShouldContain(c => c.Effect == PolicyTrialEffect.Denied && c.Rule == "none");
        byPerson.Unknown.ShouldBe(sessions.Count(r => r.Facts is null));

        PolicyTrialReport RunPolicyTrial(string rules)
        {
            var trial = new PolicyTrialComparer(PolicyData.Load(PolicyPrefix + "[]", out _)!, PolicyData.Load(PolicyPrefix + rules, out _)!);
            foreach (var session in sessions) trial.AddSession(session, plans[session.PlanDigest]);
            return trial.BuildReport(default, isComplete: true);
        }
    }

    [Fact]
    public async Task InitialPreset_TenantFromEarlierReleaseWithoutProdRuns_IsNotNew()
    {
        await using var database = await RestoreDatabaseAsync("7");
        await using (var source = Npgsql.NpgsqlDataSource.Create(database.OwnerConnectionString))
        await using (var command = source.CreateCommand("UPDATE directory_subjects SET tenant_id = 'quiet'"))
            (await command.ExecuteNonQueryAsync()).ShouldBePositive();
        await using var storage = await OpenStorageAsync(database);

        (await storage.InitialPresets.IsTenantNewAsync(new("quiet"), default)).ShouldBeFalse();
        (await storage.InitialPresets.IsTenantNewAsync(new("created-later"), default)).ShouldBeTrue();
    }

    private static Task<TestDatabase> RestoreDatabaseAsync(string format) =>
        StoredFormats.RestoreDatabaseAsync(StoredFormats.AllFolders.Single(f => Path.GetFileName(f) == format));

    private static Task<PostgresStorage> OpenStorageAsync(TestDatabase database) => PostgresStorage.OpenAsync(
        database.OwnerConnectionString, new(), history => SessionHistoryFold.BuildView(history), TimeProvider.System, NullLoggerFactory.Instance);
}
