using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Journal;

/// <summary>Tests sequence checks, ticket exclusivity and idempotency keys of sequential and concurrent appends.</summary>
public sealed class SessionJournalAppendTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private ISessionJournal Journal => fixture.Storage.Journal;

    [Fact]
    public async Task AppendCommit_CreateThenAppend_PersistsAllRows()
    {
        var create = CreateFirstCommit(NextSessionId());
        var next = CreateNextCommit(create) with
        {
            Steps =
            [
                new StepRow
                {
                    StepNumber = 2,
                    State = StepState.Running,
                    Attempt = 1,
                    CredentialsUsed = ["cred-a", "cred-b"],
                },
            ],
            Assignments =
            [
                new()
                {
                    AssignmentId = AssignmentId.ForSession(create.Session, 1),
                    WorkerId = new("w1"),
                    Attempt = 1,
                    Status = "assigned",
                    AssignedAt = DateTimeOffset.UnixEpoch,
                },
            ],
            Audit = [new(DateTimeOffset.UnixEpoch, "olga", create.Tenant, "session.start", $"{create.Session}", "ok", null, null)],
            Outbox = [new("session.completed", $"n-{create.Session}", "{}"), new("worker.lost", $"l-{create.Session}", "{}")],
        };
        (await Journal.AppendCommitAsync(create)).Outcome.ShouldBe(AppendOutcome.Committed);
        (await Journal.AppendCommitAsync(next)).Outcome.ShouldBe(AppendOutcome.Committed);

        var history = await Journal.LoadHistoryAsync(create.Session);
        history!.Events.Select(e => e.EventId).ShouldBe([1, 2, 3, 4, 5]);
        (await Journal.GetLastSequenceAsync(create.Session)).ShouldBe(5);
        EventChain.FindFirstBreak(history.Tenant, create.Session, history.Events, next.Events[^1].Hash).ShouldBeNull();
        history.Events[4].Payload.ShouldBe(next.Events[2].Payload);
        history.Events[4].CreatedAt.ShouldBe(next.Events[2].CreatedAt);
        history.Static.ShouldBe(create.Row.Static);
        System.Text.Json.JsonSerializer.Serialize(history.Plan, Wire.WireJson.Options)
            .ShouldBe(System.Text.Json.JsonSerializer.Serialize(create.Plan, Wire.WireJson.Options));
        (
            await fixture.QueryScalarAsync(
                $"SELECT string_agg(state || ':' || attempt || ':' || array_to_string(credentials_used, '+'), ',' ORDER BY step_number) FROM execution_steps WHERE session_id = {create.Session}"
            )
        ).ShouldBe("pending:0:,running:1:cred-a+cred-b,pending:0:");
        (
            await fixture.QueryScalarAsync(
                $"SELECT command_payload ->> 'command' FROM execution_steps WHERE session_id = {create.Session} AND step_number = 1"
            )
        ).ShouldBe("""["/bin/echo","hello 1"]""");
        (await fixture.QueryScalarAsync($"SELECT count(*) FROM agent_worker_assignments WHERE session_id = {create.Session}")).ShouldBe(1L);
        (await fixture.QueryScalarAsync($"SELECT count(*) FROM audit_log WHERE object = '{create.Session}'")).ShouldBe(1L);
        (await fixture.QueryScalarAsync($"SELECT string_agg(connector, ',' ORDER BY connector) FROM outbox WHERE key = 'n-{create.Session}'")).ShouldBe(
            "ops,pager"
        );
        (await fixture.QueryScalarAsync($"SELECT count(*) FROM outbox WHERE key = 'l-{create.Session}'")).ShouldBe(0L, "no connector takes it");
    }

    [Fact]
    public async Task LoadHistory_UnknownSession_ReturnsNull()
    {
        (await Journal.LoadHistoryAsync(new(404_404_404))).ShouldBeNull();
        (await Journal.GetLastSequenceAsync(new(404_404_404))).ShouldBe(0);
    }

    [Fact]
    public async Task B08_AppendCommit_TwoStoresRace_ExactlyOneCommits()
    {
        await using var other = await fixture.OpenStorageAsync();
        var last = CreateFirstCommit(NextSessionId());
        await Journal.AppendCommitAsync(last);
        for (var turn = 0; turn < 30; turn++)
        {
            var (a, b) = (CreateNextCommit(last, 3, "a"), CreateNextCommit(last, 2, "b"));
            var results = await Task.WhenAll(Journal.AppendCommitAsync(a).AsTask(), other.Journal.AppendCommitAsync(b).AsTask());
            results.Select(r => r.Outcome).Order().ShouldBe([AppendOutcome.Committed, AppendOutcome.Conflict]);
            last = results[0].Outcome == AppendOutcome.Committed ? a : b;
        }
        var events = (await Journal.LoadHistoryAsync(last.Session))!.Events;
        events.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, events.Length).Select(n => (long)n));
        EventChain.FindFirstBreak(last.Tenant, last.Session, events, last.Events[^1].Hash).ShouldBeNull();
    }

    [Fact]
    public async Task AppendCommit_ConcurrentOnOneStore_OneConflicts()
    {
        var create = CreateFirstCommit(NextSessionId());
        await Journal.AppendCommitAsync(create);
        var results = await Task.WhenAll(Journal.AppendCommitAsync(CreateNextCommit(create, 1, "a")).AsTask(), Journal.AppendCommitAsync(CreateNextCommit(create, 1, "b")).AsTask());
        results.Select(r => r.Outcome).Order().ShouldBe([AppendOutcome.Committed, AppendOutcome.Conflict]);
    }

    [Fact]
    public async Task AppendCommit_DuplicateCreate_ReturnsConflict()
    {
        var create = CreateFirstCommit(NextSessionId());
        await Journal.AppendCommitAsync(create);
        (await Journal.AppendCommitAsync(create)).Outcome.ShouldBe(AppendOutcome.Conflict);
    }

    [Fact]
    public async Task A05_AppendCommit_ConcurrentCreatesForOneTicket_OnlyOneCommits()
    {
        await using var other = await fixture.OpenStorageAsync();
        var creates = Enumerable.Range(0, 50).Select(_ => CreateFirstCommit(NextSessionId(), "INC-RACE")).ToList();
        var results = await Task.WhenAll(creates.Select((c, n) => (n % 2 == 0 ? Journal : other.Journal).AppendCommitAsync(c).AsTask()));
        var winner = creates[Array.FindIndex(results, r => r.Outcome == AppendOutcome.Committed)].Session;
        results.Count(r => r.Outcome == AppendOutcome.Committed).ShouldBe(1);
        results.Where(r => r.Outcome != AppendOutcome.Committed).ShouldAllBe(r => r.Outcome == AppendOutcome.TicketBusy && r.OtherSession == winner);
    }

    [Fact]
    public async Task AppendCommit_CreateForTicketOfEndedSession_Commits()
    {
        var first = CreateFirstCommit(NextSessionId(), "INC-AGAIN");
        await Journal.AppendCommitAsync(first);
        await Journal.AppendCommitAsync(CreateNextCommit(first, state: SessionState.Completed));
        (await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), "INC-AGAIN"))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task A02_AppendCommit_ConcurrentCreatesWithOneKey_OnlyOneCommits()
    {
        await using var other = await fixture.OpenStorageAsync();
        var mark = new IdempotencyMark("key-50", "body", "POST /api/v1/executions");
        var creates = Enumerable.Range(0, 50).Select(n => CreateFirstCommit(NextSessionId(), $"INC-K{n}", mark: mark)).ToList();
        var results = await Task.WhenAll(creates.Select((c, n) => (n % 2 == 0 ? Journal : other.Journal).AppendCommitAsync(c).AsTask()));
        var winner = creates[Array.FindIndex(results, r => r.Outcome == AppendOutcome.Committed)].Session;
        results.Count(r => r.Outcome == AppendOutcome.Committed).ShouldBe(1);
        results.Where(r => r.Outcome != AppendOutcome.Committed).ShouldAllBe(
            r => r.Outcome == AppendOutcome.KeyUsed && r.EarlierRequest!.Session == winner && r.EarlierRequest.Status == 201
                && r.EarlierRequest.EventId == 2);
    }

    [Fact]
    public async Task A03_AppendCommit_KeyReusedWithDifferentBody_ReturnsFirstDigest()
    {
        var create = CreateFirstCommit(NextSessionId(), mark: new("key-other", "digest-1", "r"));
        await Journal.AppendCommitAsync(create);
        var repeated = CreateNextCommit(create) with { Idempotency = new("key-other", "digest-2", "r") };
        var result = await Journal.AppendCommitAsync(repeated);
        result.Outcome.ShouldBe(AppendOutcome.KeyUsed);
        result.EarlierRequest!.BodyDigest.ShouldBe("digest-1");
        (await Journal.LoadHistoryAsync(create.Session))!.Events.Length.ShouldBe(2);
    }

    [Fact]
    public async Task A04_AppendCommit_SameKeyInAnotherTenant_Commits()
    {
        var mark = new IdempotencyMark("key-tenants", "b", "r");
        (await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
        (await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), tenant: new("other"), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task AppendCommit_KeyOlderThanOneDay_Commits()
    {
        var mark = new IdempotencyMark("key-old", "b", "r");
        await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), mark: mark));
        await fixture.QueryScalarAsync("UPDATE idempotency_keys SET created_at = created_at - interval '25 hours' WHERE key = 'key-old'");
        (await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task AppendCommit_TicketBusy_DoesNotConsumeKey()
    {
        await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), "INC-KEYFREE"));
        var mark = new IdempotencyMark("key-free", "b", "r");
        (await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), "INC-KEYFREE", mark: mark))).Outcome.ShouldBe(AppendOutcome.TicketBusy);
        (await Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId(), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task AppendCommit_OneInvalidAppendInBatch_OthersCommit()
    {
        var creates = Enumerable.Range(0, 40).Select(_ => CreateFirstCommit(NextSessionId())).ToList();
        await Task.WhenAll(creates.Select(c => Journal.AppendCommitAsync(c).AsTask()));
        var appends = creates.Select(c => CreateNextCommit(c)).ToList();
        // The payload is invalid JSON, so PostgreSQL rejects the whole batched statement.
        appends[17] = appends[17] with { Events = [.. appends[17].Events.Select(e => e with { Payload = "{" })] };
        var tasks = appends.Select(a => Journal.AppendCommitAsync(a).AsTask()).ToList();
        await Should.ThrowAsync<InvalidOperationException>(tasks[17]);
        tasks.RemoveAt(17);
        (await Task.WhenAll(tasks)).ShouldAllBe(r => r.Outcome == AppendOutcome.Committed);
    }

    [Theory]
    [InlineData('\0')]
    [InlineData('\ud800')]
    [InlineData('\udc00')]
    public async Task AppendCommit_NulOrLoneSurrogate_ThrowsArgumentException(char invalidChar)
    {
        var actor = $"with {invalidChar} inside";
        var commit = CreateFirstCommit(NextSessionId());
        commit = commit with { Events = [.. commit.Events.Select(e => e with { Actor = actor })] };
        await Should.ThrowAsync<ArgumentException>(async () => await Journal.AppendCommitAsync(commit));
    }

    [Fact]
    public async Task AppendCommit_GapInEventIds_ThrowsArgumentException()
    {
        var commit = CreateFirstCommit(NextSessionId(), events: 3);
        await Should.ThrowAsync<ArgumentException>(async () => await Journal.AppendCommitAsync(commit with { Events = commit.Events.RemoveAt(1) }));
    }

    [Fact]
    public async Task AppendCommit_QueueFull_ReturnsOverloaded()
    {
        await using var storage = await fixture.OpenStorageAsync(new() { MaxQueuedAppends = 5 });
        // The queue fills up while the first appends are still in flight.
        var results = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(_ => storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId())).AsTask()));
        results.ShouldContain(r => r.Outcome == AppendOutcome.Overloaded);
        results.ShouldContain(r => r.Outcome == AppendOutcome.Committed);
        (await storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId()))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task LoadHistory_ConsecutiveOutputChunks_ReturnsOnlyLast()
    {
        var create = CreateFirstCommit(NextSessionId());
        await Journal.AppendCommitAsync(create);
        var started = create.Events[0] with { EventType = EventTypes.StepStarted };
        await Journal.AppendCommitAsync(
            CreateNextCommit(
                create,
                started,
                CreateOutputEvent(0, 1, "stdout", "a"),
                CreateOutputEvent(0, 1, "stdout", "b"),
                CreateOutputEvent(0, 1, "stderr", "c"),
                started,
                CreateOutputEvent(0, 2, "stdout", "d")
            )
        );
        var history = await Journal.LoadHistoryAsync(create.Session);
        history!.Events.Select(e => e.EventId).ShouldBe([1, 2, 3, 6, 7, 8]);
    }
}
