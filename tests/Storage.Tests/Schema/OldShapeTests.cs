using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Storage.Tests.Schema;

/// <summary>Tests that rows in shapes that are no longer written are read in today's shape.</summary>
public sealed class OldShapeTests
{
    private static readonly TenantId Demo = new("demo");

    [Fact]
    public async Task Open_CredentialsInTwoTables_KeepsTheNewestOfEachEnvironment()
    {
        await using var database = await RestoreAsync();
        await database.ExecuteAsync("""
            INSERT INTO credentials (tenant_id, credential_id, scope, source, version, updated_at, updated_by)
            VALUES ('other', 'a', 'dev', 'local', 1, now(), 'ann'), ('other', 'b', 'dev', 'local', 5, now(), 'ann');
            INSERT INTO further_credentials (tenant_id, credential_id, scope, source, version, updated_at, updated_by)
            VALUES ('other', 'a', 'dev', 'local', 2, now(), 'ann'), ('other', 'a', 'prod', 'local', 3, now(), 'ann'),
                ('other', 'b', 'dev', 'local', 4, now(), 'ann')
            """);

        await using var storage = await OpenAsync(database);

        (await storage.Credentials.ListForAllTenantsAsync(default)).Where(c => c.Tenant.Value == "other")
            .Select(c => $"{c.CredentialId} {c.Scope} {c.Version}").ShouldBe(["a Dev 2", "a Prod 3", "b Dev 5"]);
    }

    [Theory]
    [InlineData("'0 3 1 * 5'", CronDays.Either)]
    [InlineData("'0 4 2 * 5'", CronDays.Both)]
    [InlineData("NULL", CronDays.Both)]
    public async Task Open_ScheduleWithoutCronDays_KeepsItsMeaning(string eitherDayOf, CronDays expected)
    {
        await using var database = await RestoreAsync();
        await database.ExecuteAsync($$"""
            UPDATE schedules SET either_day_of = {{eitherDayOf}}, schedule = (schedule::jsonb - 'cron_days' || '{"cron": "0 3 1 * 5"}')::json
            """);

        await using var storage = await OpenAsync(database);

        (await storage.Schedules.LoadScheduleAsync(Demo, "routine"))!.Schedule.CronDays.ShouldBe(expected);
    }

    [Fact]
    public async Task Open_FailedRollbackOnlyInDetail_SetsTheColumn()
    {
        await using var database = await RestoreAsync();
        await database.ExecuteAsync("""
            INSERT INTO host_history (tenant_id, host, session_id, step_number, attempt, at, state, detail, rollback_failed)
            VALUES ('other', 'failed', 1, 1, 1, now(), 'succeeded', 'its rollback failed: exit code 1', NULL),
                ('other', 'retried', 1, 1, 1, now(), 'rolled_back', NULL, true), ('other', 'plain', 1, 1, 1, now(), 'failed', 'exit code 1', NULL)
            """);

        await using var storage = await OpenAsync(database);

        (await database.ReadFirstColumnAsync("SELECT host FROM host_history WHERE tenant_id = 'other' AND rollback_failed")).ShouldBe(["failed"]);
    }

    [Theory]
    [InlineData("/etc/a\nthe state of the service web", Reversal.State)]
    [InlineData("/etc/a\nOnly these are restored. Any other effect of the step remains.", Reversal.Partial)]
    [InlineData("/etc/a", Reversal.Unknown)]
    public async Task Approval_StepWithoutEffect_GetsOneExceptInEvidence(string restores, Reversal expected)
    {
        await using var database = await RestoreAsync();
        await using var storage = await OpenAsync(database);
        var id = (await storage.Recovery.ListOpenApprovalsAsync(null, 1))[0];
        var task = (await storage.Approvals.LoadApprovalAsync(id))!;
        var step = new ApprovalStep
        {
            StepNumber = task.Request.StepNumbers[0],
            Name = "Edit",
            Credentials = [],
            Writable = [],
            Network = [],
            Targets = [],
            Rollback = new(new() { Argv = ["true"] }, 60, []) { Automatic = true },
            Fields = [new("restores", restores)],
        };
        await storage.Approvals.SaveApprovalAsync(task with { Version = task.Version + 1, Request = task.Request with { Steps = [step] } }, [], []);

        var loaded = (await storage.Approvals.LoadApprovalAsync(id))!;
        var evidence = await storage.ApprovalReader.ListBySessionAsync(Demo, task.Request.Session, default);

        loaded.Request.Steps[0].Effect.ShouldNotBeNull().Reversal.ShouldBe(expected);
        evidence.Single(item => item.ApprovalId == id).Steps[0].Effect.ShouldBeNull();
    }

    private static Task<TestDatabase> RestoreAsync() => StoredFormats.RestoreDatabaseAsync(StoredFormats.GetFolder(9));

    private static Task<PostgresStorage> OpenAsync(TestDatabase database) =>
        PostgresStorage.OpenAsync(database.OwnerConnectionString, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance);
}
