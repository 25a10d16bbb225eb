using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Workers;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Operations;

/// <summary>Tests the stores other than the session journal, including their optimistic concurrency checks.</summary>
public sealed class PostgresStorageTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);
    private static readonly AuditEntry Entry = new(Noon, "olga", new("demo"), "act", "thing", "ok", "10.0.0.1", "trace", "detail");

    private PostgresStorage Storage => fixture.Storage;

    [Fact]
    public async Task SaveApproval_StaleVersion_ReturnsConflict()
    {
        var task = CreatePendingApproval(NextSessionId(), 1);
        (await Storage.Approvals.SaveApprovalAsync(task, [Entry], [])).ShouldBe(AppendOutcome.Committed);
        (await Storage.Approvals.SaveApprovalAsync(task, [], [])).ShouldBe(AppendOutcome.Conflict);
        var decided = task with
        {
            State = ApprovalState.Approved,
            Version = 2,
            ResolvedAt = Noon,
            Votes = [new("amy", "approver", true, "fine", Noon) { Held = ["approver", "sre"] }],
        };
        (await Storage.Approvals.SaveApprovalAsync(decided, [Entry], [])).ShouldBe(AppendOutcome.Committed);
        (await Storage.Approvals.SaveApprovalAsync(decided, [Entry], [])).ShouldBe(AppendOutcome.Conflict);
        var loaded = (await Storage.Approvals.LoadApprovalAsync(task.Request.ApprovalId))!;
        (loaded.State, loaded.Version, loaded.ResolvedAt).ShouldBe((ApprovalState.Approved, 2, Noon));
        loaded.Votes[0].Held.ShouldBe(["approver", "sre"]);
        (await Storage.Approvals.LoadApprovalAsync(new("appr-0-0"))).ShouldBeNull();
    }

    [Fact]
    public async Task ListBySession_VoteWithIdempotencyKey_OmitsKeyHash()
    {
        var task = CreatePendingApproval(NextSessionId(), 1) with { Votes = [new("amy", "approver", true, null, Noon) { Mark = "c0ffee" }] };

        await Storage.Approvals.SaveApprovalAsync(task, [], []);

        (await Storage.Approvals.LoadApprovalAsync(task.Id))!.Votes.ShouldHaveSingleItem().Mark.ShouldBe("c0ffee");
        var listed = (await Storage.ApprovalReader.ListBySessionAsync(task.Request.Tenant, task.Request.Session, default)).ShouldHaveSingleItem();
        listed.Votes.ShouldHaveSingleItem().ShouldSatisfyAllConditions(v => v.By.ShouldBe("amy"), v => v.Mark.ShouldBeNull());
    }

    [Fact]
    public async Task A08_SaveApproval_ConcurrentDecisions_OnlyOneCommits()
    {
        await using var other = await fixture.OpenStorageAsync();
        for (var n = 0; n < 20; n++)
        {
            var task = CreatePendingApproval(NextSessionId(), 1);
            await Storage.Approvals.SaveApprovalAsync(task, [], []);
            var results = await Task.WhenAll(
                Storage.Approvals.SaveApprovalAsync(task with { State = ApprovalState.Approved, Version = 2 }, [Entry], []).AsTask(),
                other.Approvals.SaveApprovalAsync(task with { State = ApprovalState.Rejected, Version = 2 }, [Entry], []).AsTask());
            results.Order().ShouldBe([AppendOutcome.Committed, AppendOutcome.Conflict]);
        }
    }

    [Fact]
    public async Task ListInbox_OpenAndDecidedApprovals_FiltersAndOrdersByExpiry()
    {
        var tenant = new TenantId("inbox");
        for (var n = 0; n < 5; n++)
            await Storage.Approvals.SaveApprovalAsync(CreatePendingApproval(NextSessionId(), 1, tenant, expires: Noon.AddMinutes(10 - n)), [], []);
        var expired = CreatePendingApproval(NextSessionId(), 1, tenant);
        await Storage.Approvals.SaveApprovalAsync(expired, [], []);
        await Storage.Approvals.SaveApprovalAsync(expired with { State = ApprovalState.Expired, Reason = "sla", Version = 2 }, [], []);
        var successor = CreatePendingApproval(expired.Request.Session, 2, tenant, expires: Noon.AddHours(1)) with { };
        successor = successor with { Request = successor.Request with { EscalatedFrom = expired.Request.ApprovalId } };
        await Storage.Approvals.SaveApprovalAsync(successor, [], []);

        var first = await Storage.ApprovalReader.ListInboxAsync(tenant, new("open"), 4, null, default);
        var second = await Storage.ApprovalReader.ListInboxAsync(tenant, new("open"), 4, first.NextCursor, default);
        first.Items.Concat(second.Items).Select(i => i.ExpiresAt!.Value).ShouldBeInOrder();
        (first.Items.Length, second.Items.Length, second.NextCursor).ShouldBe((4, 2, null));
        var decided = await Storage.ApprovalReader.ListInboxAsync(tenant, new("decided"), 10, null, default);
        decided.Items.Single().Successor.ShouldBe(successor.Request.ApprovalId);
        (await Storage.ApprovalReader.ListInboxAsync(tenant, new("all"), 3, null, default)).Items.Length.ShouldBe(3);
        (await Storage.ApprovalReader.ListBySessionAsync(tenant, expired.Request.Session, default)).Select(i => i.ApprovalId)
            .ShouldBe([expired.Request.ApprovalId, successor.Request.ApprovalId]);
        (await Storage.ApprovalReader.ListInboxAsync(new("stranger"), new("all"), 10, null, default)).Items.ShouldBeEmpty();
    }

    [Fact]
    public async Task LoadWorker_SavedWorker_PreservesServerOnlyFields()
    {
        var record = CreateWorkerRecord("w-store", 1);
        (await Storage.Workers.SaveWorkerAsync(record, [Entry])).ShouldBe(AppendOutcome.Committed);
        (await Storage.Workers.SaveWorkerAsync(record, [Entry])).ShouldBe(AppendOutcome.Conflict);
        (await Storage.Workers.SaveWorkerAsync(record with { Version = 2, State = WorkerState.Draining, Reason = "maintenance" }, [])).ShouldBe(
            AppendOutcome.Committed
        );
        var loaded = (await Storage.Workers.LoadWorkerAsync(record.WorkerId))!;
        (loaded.State, loaded.Reason, loaded.Version).ShouldBe((WorkerState.Draining, "maintenance", 2));
        (loaded.Registration.CertificateKey, loaded.Registration.InProcess).ShouldBe(("key", true));
        loaded.Registration.Tenants.ShouldBe([new("demo")]);
        loaded.Registration.Capabilities.ShouldBe(["shell"]);
        (await Storage.Workers.ListWorkersAsync()).ShouldContain(w => w.WorkerId == record.WorkerId);
        (await Storage.Workers.LoadWorkerAsync(new("w-none"))).ShouldBeNull();
    }

    [Fact]
    public async Task ListOpenAssignments_FailedAndActive_ReturnsOnlyActive()
    {
        var create = CreateFirstCommit(NextSessionId());
        await Storage.Journal.AppendCommitAsync(create);
        var worker = new WorkerId($"w-{create.Session}");
        AssignmentRow CreateAssignmentRow(int attempt, string status) =>
            new()
            {
                AssignmentId = AssignmentId.ForSession(create.Session, attempt),
                WorkerId = worker,
                Attempt = attempt,
                Status = status,
                AssignedAt = Noon,
            };
        var first = CreateNextCommit(create) with { Assignments = [CreateAssignmentRow(1, "assigned"), CreateAssignmentRow(2, "assigned")] };
        await Storage.Journal.AppendCommitAsync(first);
        await Storage.Journal.AppendCommitAsync(
            CreateNextCommit(first) with
            {
                Assignments = [CreateAssignmentRow(1, "failed") with { FailureReason = "no_ack", ReleasedAt = Noon }, CreateAssignmentRow(2, "active") with { AckedAt = Noon }],
            }
        );
        (await Storage.Workers.ListOpenAssignmentsAsync(worker))
            .ShouldBe([new(AssignmentId.ForSession(create.Session, 2), create.Session, create.Tenant)]);
    }

    [Fact]
    public async Task AddRunbookVersion_DuplicateOrGap_ReturnsConflict()
    {
        var tenant = new TenantId("rb");
        Actors.Runbooks.RunbookDocument CreateVersion(int version) => new("rb-x", version, $"d{version}", "source", "application/yaml", """{"n":1}""", Noon, "olga");
        (await Storage.Runbooks.AddVersionAsync(tenant, CreateVersion(1), Entry)).ShouldBe(AppendOutcome.Committed);
        (await Storage.Runbooks.AddVersionAsync(tenant, CreateVersion(1), Entry)).ShouldBe(AppendOutcome.Conflict);
        (await Storage.Runbooks.AddVersionAsync(tenant, CreateVersion(3), Entry)).ShouldBe(AppendOutcome.Conflict);
        (await Storage.Runbooks.AddVersionAsync(tenant, CreateVersion(2), Entry)).ShouldBe(AppendOutcome.Committed);
        (await Storage.Runbooks.ListLatestVersionsAsync(tenant)).Single().ShouldBe(CreateVersion(2));
        (await Storage.Runbooks.LoadVersionAsync(tenant, "rb-x", 1)).ShouldBe(CreateVersion(1));
        (await Storage.Runbooks.LoadVersionAsync(tenant, "rb-x", null)).ShouldBe(CreateVersion(2));
        (await Storage.Runbooks.LoadVersionAsync(new("other"), "rb-x", null)).ShouldBeNull();
    }

    [Fact]
    public async Task SaveFlag_SameNameAndTenant_ReplacesRow()
    {
        await Storage.FeatureFlags.SaveFlagAsync(new("f", null, true, "ann", Noon), Entry);
        await Storage.FeatureFlags.SaveFlagAsync(new("f", new("demo"), true, "ann", Noon), Entry);
        await Storage.FeatureFlags.SaveFlagAsync(new("f", new("demo"), false, "bob", Noon), Entry);
        (await Storage.FeatureFlags.ListFlagsAsync()).ShouldBe([new("f", null, true, "ann", Noon), new("f", new("demo"), false, "bob", Noon)]);
    }

    [Fact]
    public async Task ListAuditEntries_SeveralPages_ReturnsNewestFirst()
    {
        var tenant = new TenantId("audited");
        for (var n = 0; n < 5; n++) await Storage.Audit.WriteEntryAsync(Entry with { Tenant = tenant, Object = $"o{n}" }, default);
        var first = await Storage.Audit.ListEntriesAsync(tenant, 3, null, default);
        var second = await Storage.Audit.ListEntriesAsync(tenant, 3, first.NextCursor, default);
        first.Items.Concat(second.Items).Select(e => e.Object).ShouldBe(["o4", "o3", "o2", "o1", "o0"]);
        first.Items[0].ShouldBe(Entry with { Tenant = tenant, Object = "o4" });
        second.NextCursor.ShouldBeNull();
    }

    [Fact]
    public async Task IdempotencyTryAdd_SameKey_SucceedsOncePerTenantAndDay()
    {
        var record = new IdempotencyRecord("k", "PUT /x", "digest", 200, null, null, "{}", "/x/1");
        (await Storage.Idempotency.FindByKeyAsync(new("t1"), "k", default)).ShouldBeNull();
        (await Storage.Idempotency.TryAddAsync(new("t1"), record, default)).ShouldBeTrue();
        (await Storage.Idempotency.TryAddAsync(new("t1"), record, default)).ShouldBeFalse();
        (await Storage.Idempotency.TryAddAsync(new("t2"), record, default)).ShouldBeTrue();
        (await Storage.Idempotency.FindByKeyAsync(new("t1"), "k", default)).ShouldBe(record);
        await fixture.QueryScalarAsync("UPDATE idempotency_keys SET created_at = created_at - interval '25 hours' WHERE key = 'k'");
        (await Storage.Idempotency.FindByKeyAsync(new("t1"), "k", default)).ShouldBeNull();
        (await Storage.Idempotency.TryAddAsync(new("t1"), record, default)).ShouldBeTrue();
    }

    [Fact]
    public async Task GetNextSessionId_RestartedOrIdleServers_LeavesNoGaps()
    {
        await using var database = new StorageFixture();
        await database.InitializeAsync();
        var clock = new ManualTimeProvider();
        (await AllocateIdsAndDisposeAsync(await database.OpenStorageAsync(time: clock), count: 10)).ShouldBe([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
        (await AllocateIdsAndDisposeAsync(await database.OpenStorageAsync(time: clock), count: 3)).ShouldBe([11, 12, 13]);

        await using var one = await database.OpenStorageAsync(time: clock);
        await using var other = await database.OpenStorageAsync(time: clock);
        var idleIds = new List<long>();
        foreach (var storage in new[] { one, other, one, other })
        {
            idleIds.Add((await storage.SessionIds.GetNextIdAsync(default)).Value);
            clock.Advance(TimeSpan.FromMinutes(1));
        }
        idleIds.ShouldBe([14, 15, 16, 17]);

        static async Task<List<long>> AllocateIdsAndDisposeAsync(PostgresStorage storage, int count)
        {
            await using (storage)
            {
                var ids = new List<long>();
                while (ids.Count < count) ids.Add((await storage.SessionIds.GetNextIdAsync(default)).Value);
                return ids;
            }
        }
    }

    [Fact]
    public async Task GetNextSessionId_ConcurrentStores_ReturnsUniqueIncreasingIds()
    {
        await using var other = await fixture.OpenStorageAsync();
        var allocated = await Task.WhenAll(Enumerable.Range(0, 4).Select(async n =>
        {
            var ids = new List<long>();
            for (var i = 0; i < 100; i++) ids.Add((await (n % 2 == 0 ? Storage : other).SessionIds.GetNextIdAsync(default)).Value);
            ids.ShouldBeInOrder();
            return ids;
        }));
        allocated.SelectMany(t => t).Distinct().Count().ShouldBe(400);
    }

    [Fact]
    public async Task RecoveryReader_MixedStates_ListsActiveSessionsAndOpenApprovals()
    {
        var active = CreateFirstCommit(NextSessionId());
        var due = CreateFirstCommit(NextSessionId()) with { };
        due = due with { Row = due.Row with { DeadlineAt = Noon } };
        var ended = CreateFirstCommit(NextSessionId());
        foreach (var create in new[] { active, due, ended }) await Storage.Journal.AppendCommitAsync(create);
        await Storage.Journal.AppendCommitAsync(CreateNextCommit(ended, state: SessionState.Failed));
        var before = new SessionId(active.Session.Value - 1);
        var found = await Storage.Recovery.ListActiveSessionsAsync(before, 1000, null);
        found.ShouldContain(active.Session);
        found.ShouldContain(due.Session);
        found.ShouldNotContain(ended.Session);
        (await Storage.Recovery.ListActiveSessionsAsync(before, 1, null)).ShouldBe([active.Session]);
        var overdue = await Storage.Recovery.ListActiveSessionsAsync(before, 1000, Noon.AddSeconds(1));
        overdue.ShouldContain(due.Session);
        overdue.ShouldNotContain(active.Session);

        var open = CreatePendingApproval(NextSessionId(), 1);
        await Storage.Approvals.SaveApprovalAsync(open, [], []);
        (await Storage.Recovery.ListOpenApprovalsAsync(null, 1000)).ShouldContain(open.Request.ApprovalId);
        (await Storage.Recovery.ListOpenApprovalsAsync(open.Request.ApprovalId, 1000)).ShouldNotContain(open.Request.ApprovalId);
    }

    [Theory]
    [InlineData(SessionState.WaitingForApproval, false)]
    [InlineData(SessionState.Paused, true)]
    [InlineData(SessionState.Completed, true)]
    [InlineData(null, true)]
    public async Task RecoveryReader_OpenApproval_IsAbandonedUnlessItsSessionWaits(SessionState? state, bool isAbandoned)
    {
        var create = CreateFirstCommit(NextSessionId());
        if (state is not null)
        {
            await Storage.Journal.AppendCommitAsync(create);
            await Storage.Journal.AppendCommitAsync(CreateNextCommit(create, state: state.Value));
        }

        var open = CreatePendingApproval(create.Session, 1);
        await Storage.Approvals.SaveApprovalAsync(open, [], []);

        (await Storage.Recovery.ListAbandonedApprovalsAsync(1000)).Contains(open.Id).ShouldBe(isAbandoned);
    }

    [Fact]
    public async Task ListSeenSince_RecordedSubjects_ReturnsRecentWithLatestRoles()
    {
        await Storage.Subjects.RecordSeenAsync(new("dir"), new("ann", ["operator"]), Noon.AddDays(-40));
        await Storage.Subjects.RecordSeenAsync(new("dir"), new("bob", ["operator"]), Noon);
        await Storage.Subjects.RecordSeenAsync(new("dir"), new("bob", ["approver", "sre"]), Noon);
        var seen = await Storage.Subjects.ListSeenSinceAsync(Noon.AddDays(-30));
        seen[new("dir")].Single().Name.ShouldBe("bob");
        seen[new("dir")].Single().Roles.ShouldBe(["approver", "sre"]);
    }

    internal static Approval CreatePendingApproval(SessionId session, int ordinal, TenantId? tenant = null, DateTimeOffset? expires = null) => new()
    {
        State = ApprovalState.Pending,
        Version = 1,
        Request = new()
        {
            ApprovalId = ApprovalId.ForSession(session, ordinal),
            Session = session,
            Tenant = tenant ?? Tenant,
            TicketId = "INC-1",
            RunbookId = "rb",
            Title = "t",
            RequestedBy = "olga",
            Environment = TargetEnvironment.Dev,
            StepNumbers = [1],
            Commands = [new() { Argv = ["/bin/true"] }],
            BlastRadius = BlastRadius.Low,
            Quorum = "1 of approver",
            Digest = "d",
            RequestedAt = Noon,
            ExpiresAt = expires ?? Noon.AddMinutes(30),
        },
    };

    private static WorkerRecord CreateWorkerRecord(string id, long version) => new()
    {
        WorkerId = new(id),
        Version = version,
        Registration = new()
        {
            Capabilities = ["shell"],
            NetworkSegment = "local",
            Environments = [TargetEnvironment.Dev],
            CertificateKey = "key",
            InProcess = true,
            Tenants = [new("demo")],
        },
        State = WorkerState.Idle,
        RegisteredAt = Noon,
        UpdatedAt = Noon,
    };
}
