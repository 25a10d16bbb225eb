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
public sealed class EarlierFormatTests
{
    public static TheoryData<string> Formats => [.. StoredFormats.All.Select(f => Path.GetFileName(f)!)];

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task F04_DatabaseOfAnEarlierRelease_Upgraded_IsReadWholeAndWritten(string format)
    {
        await using var database = await Restore(format);
        await using var storage = await Open(database);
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

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task RunsOfAnEarlierRelease_AreJudgedByANewPolicy_AndUnknownWhereTheyLackAFact(string format)
    {
        const string None = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: ";
        await using var database = await Restore(format);
        await using var storage = await Open(database);
        var tenant = new TenantId("demo");
        var runs = await storage.PastSessions.ListSessionsAsync(tenant, default, new(0), 1000, default);
        var plans = await storage.PastSessions.GetPlansByDigestAsync(tenant, [.. runs.Select(r => r.PlanDigest).Distinct()], default);

        var byCommand = Try("[{id: none, effect: deny, reason: Nothing runs., programs: ['*'], profiles: [dev-flex]}]");
        var byPerson = Try("[]\nrequirements: [{id: people, when: requester.kind == 'person', reads: true, deny: No}]");

        (byCommand.Runs, byCommand.Unknown).ShouldBe((runs.Length, 0));
        byCommand.Changes.ShouldContain(c => c.Effect == PolicyTrialEffect.Denied && c.Rule == "none");
        byPerson.Unknown.ShouldBe(runs.Count(r => r.Facts is null));

        PolicyTrialReport Try(string rules)
        {
            var trial = new PolicyTrialComparer(PolicyData.Load(None + "[]", out _)!, PolicyData.Load(None + rules, out _)!);
            foreach (var run in runs) trial.AddSession(run, plans[run.PlanDigest]);
            return trial.BuildReport(default, isComplete: true);
        }
    }

    private static Task<TestDatabase> Restore(string format) =>
        StoredFormats.RestoreAsync(StoredFormats.All.Single(f => Path.GetFileName(f) == format));

    private static Task<PostgresStorage> Open(TestDatabase database) => PostgresStorage.OpenAsync(
        database.OwnerConnectionString, new(), history => SessionHistoryFold.BuildView(history), TimeProvider.System, NullLoggerFactory.Instance);
}
