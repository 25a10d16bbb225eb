using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Tests.Journal;

namespace Cavra.Actors.Storage.Tests.Targets;

/// <summary>Tests that target locks are acquired all or none, including under concurrency.</summary>
public sealed class TargetStoreTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);
    private static int tenantCounter;
    private readonly TenantId _tenant = new($"targets-{Interlocked.Increment(ref tenantCounter)}");

    [Fact]
    public async Task AcquireLocks_TargetAlreadyLocked_SucceedsOnlyForHolder()
    {
        (await AcquireLocksAsync(1, "a", "b")).ShouldBeEmpty();
        (await AcquireLocksAsync(1, "a", "b")).ShouldBeEmpty();
        (await AcquireLocksAsync(2, "b", "c")).ShouldBe([new TargetLockView("b", new(1))]);
        (await AcquireLocksAsync(3, "c")).ShouldBeEmpty();
        await fixture.Storage.Targets.ReleaseLocksAsync(_tenant, new(1), 0);
        (await AcquireLocksAsync(2, "b")).ShouldBeEmpty();
        (await fixture.Storage.Targets.GetLockHoldersAsync(_tenant, ["a", "b", "c"])).ShouldBe([new("b", new(2)), new("c", new(3))]);
    }

    [Fact]
    public async Task AcquireLocks_KubeClusterAndItsNamespaces_ExcludeEachOther()
    {
        (await AcquireLocksAsync(1, "kube:eu/shop")).ShouldBeEmpty();
        (await AcquireLocksAsync(2, "kube:eu/pay", "kube:eu-2", "db/a")).ShouldBeEmpty();
        (await AcquireLocksAsync(3, "kube:eu")).ShouldBe([new("kube:eu/pay", new(2)), new("kube:eu/shop", new(1))]);
        (await AcquireLocksAsync(3, "kube:eu-2/shop")).ShouldBe([new TargetLockView("kube:eu-2", new(2))]);
        (await AcquireLocksAsync(3, "kube:e", "db")).ShouldBeEmpty();
        await fixture.Storage.Targets.ReleaseLocksAsync(_tenant, new(2), 0);
        (await AcquireLocksAsync(1, "kube:eu", "kube:eu/shop")).ShouldBeEmpty();
    }

    [Fact]
    public async Task ReleaseLocks_RetainedTarget_FreesOnlyTheOthers()
    {
        var store = fixture.Storage.Targets;
        (await AcquireLocksAsync(1, "a", "b")).ShouldBeEmpty();
        await store.ReleaseLocksAsync(_tenant, new(1), 0, "a");
        (await store.GetLockHoldersAsync(_tenant, ["a", "b"])).ShouldBe([new("a", new(1))]);

        (await store.AcquireLocksAsync(_tenant, new(2), ["b"], Now.AddSeconds(5))).ShouldBeEmpty();
        (await store.AcquireLocksAsync(_tenant, new(1), ["a", "b"], Now.AddSeconds(6))).ShouldBe([new TargetLockView("b", new(2))]);
        (await store.GetLockHoldersAsync(_tenant, ["a", "b"])).ShouldBe([new("a", new(1)), new("b", new(2))]);
    }

    [Fact]
    public async Task B08_Commit_LockWasFreedAfterItsAcquisition_Conflicts()
    {
        var commit = await AcquireForCommitAsync("a", "b");
        await fixture.Storage.Targets.ReleaseLocksAsync(_tenant, commit.Session, commit.ExpectedSeq, "a");
        (await AcquireLocksAsync(2, "b")).ShouldBeEmpty();

        (await fixture.Storage.Journal.AppendCommitAsync(commit)).Outcome.ShouldBe(AppendOutcome.Conflict);
        (await fixture.Storage.Journal.GetLastSequenceAsync(commit.Session)).ShouldBe(commit.ExpectedSeq);
    }

    [Fact]
    public async Task B08_ReleaseLocks_DecidedBeforeTheCommitThatUsesThem_KeepsThemUntilTheRunEnds()
    {
        var store = fixture.Storage.Targets;
        var commit = await AcquireForCommitAsync("a", "b");
        await fixture.Storage.Journal.AppendCommitAsync(commit);

        await store.ReleaseLocksAsync(_tenant, commit.Session, commit.ExpectedSeq);
        (await store.GetLockHoldersAsync(_tenant, ["a", "b"])).Length.ShouldBe(2);
        await store.ReleaseLocksAsync(_tenant, commit.Session, commit.Events[^1].EventId, "a");
        (await store.GetLockHoldersAsync(_tenant, ["a", "b"])).ShouldBe([new("a", commit.Session)]);
        await fixture.Storage.Journal.AppendCommitAsync(SampleCommitFactory.CreateNextCommit(commit, state: SessionState.Completed));
        await store.ReleaseLocksAsync(_tenant, commit.Session, 0);
        (await store.GetLockHoldersAsync(_tenant, ["a"])).ShouldBeEmpty();
    }

    [Fact]
    public async Task B08_Commit_RacesWithARelease_SucceedsOnlyIfItKeepsTheLock()
    {
        for (var round = 0; round < 50; round++)
        {
            var commit = await AcquireForCommitAsync($"race-{round}");
            var append = fixture.Storage.Journal.AppendCommitAsync(commit);
            await fixture.Storage.Targets.ReleaseLocksAsync(_tenant, commit.Session, commit.ExpectedSeq);

            var isCommitted = (await append).Outcome == AppendOutcome.Committed;
            (await fixture.Storage.Targets.GetLockHoldersAsync(_tenant, commit.RequiredLocks)).IsEmpty.ShouldBe(!isCommitted);
        }
    }

    [Fact]
    public async Task AcquireLocks_SameTargetInAnotherTenant_Succeeds()
    {
        (await AcquireLocksAsync(1, "a")).ShouldBeEmpty();
        (await fixture.Storage.Targets.AcquireLocksAsync(new("another"), new(2), ["a"], Now)).ShouldBeEmpty();
    }

    [Fact]
    public async Task AcquireLocks_ConcurrentServers_GrantsAllToAtMostOneSession()
    {
        await using var other = await fixture.OpenStorageAsync();
        for (var round = 0; round < 20; round++)
        {
            string[] targets = [$"r{round}-a", $"r{round}-b", $"r{round}-c"];
            var results = await Task.WhenAll(
                Enumerable
                    .Range(1, 8)
                    .Select(async n =>
                        (
                            Session: n,
                            Others: await (n % 2 == 0 ? other : fixture.Storage).Targets.AcquireLocksAsync(
                                _tenant,
                                new(n),
                                n % 3 == 0 ? [.. targets.Reverse()] : [.. targets],
                                Now
                            )
                        )
                    )
            );
            var winners = results.Where(a => a.Others.IsEmpty).Select(a => (long)a.Session).ToList();
            var held = await fixture.Storage.Targets.GetLockHoldersAsync(_tenant, [.. targets]);
            winners.Count.ShouldBeLessThanOrEqualTo(1);
            held.Select(h => h.HeldBySession.Value).Distinct().ShouldBe(winners);
            held.Length.ShouldBe(winners.Count * 3);
            foreach (var winner in winners) await fixture.Storage.Targets.ReleaseLocksAsync(_tenant, new(winner), 0);
        }
    }

    [Fact]
    public async Task GetActionsSince_RepeatedAttempt_ReturnsItOnce()
    {
        var store = fixture.Storage.Targets;
        await store.RecordAttemptAsync(_tenant, ["a", "b"], new(1), 2, 1, Now);
        await store.RecordAttemptAsync(_tenant, ["a", "b"], new(1), 2, 1, Now.AddMinutes(9));
        await store.RecordAttemptAsync(_tenant, ["a"], new(1), 2, 2, Now.AddMinutes(1));
        await store.RecordAttemptAsync(new("another"), ["a"], new(2), 1, 1, Now);
        var actions = await store.GetActionsSinceAsync(_tenant, ["a", "b"], Now.AddSeconds(-1), default);
        actions.Select(a => (a.Target, a.Attempt, a.At)).ShouldBe([("a", 1, Now), ("b", 1, Now), ("a", 2, Now.AddMinutes(1))]);
        (await store.GetActionsSinceAsync(_tenant, ["a"], Now, default)).ShouldHaveSingleItem().Attempt.ShouldBe(2);
    }

    private Task<ImmutableArray<TargetLockView>> AcquireLocksAsync(long session, params string[] targets) =>
        fixture.Storage.Targets.AcquireLocksAsync(_tenant, new(session), [.. targets], Now);

    private async Task<SessionCommit> AcquireForCommitAsync(params string[] targets)
    {
        var first = SampleCommitFactory.CreateFirstCommit(SampleCommitFactory.NextSessionId(), tenant: _tenant);
        await fixture.Storage.Journal.AppendCommitAsync(first);
        (await AcquireLocksAsync(first.Session.Value, targets)).ShouldBeEmpty();
        return SampleCommitFactory.CreateNextCommit(first) with { RequiredLocks = [.. targets] };
    }
}
