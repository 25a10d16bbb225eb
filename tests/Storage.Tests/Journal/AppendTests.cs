using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Storage.Tests.Journal.Samples;

namespace Cavra.Actors.Storage.Tests.Journal;

/// <summary>Tests sequence checks, ticket exclusivity and idempotency keys of sequential and concurrent appends.</summary>
public sealed class AppendTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private ISessionJournal Journal => fixture.Storage.Journal;

    [Fact]
    public async Task CreateThenAppend_Load_GivesEverythingBack()
    {
        var create = Create(NewSession());
        var next = After(create) with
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
            await fixture.ScalarAsync(
                $"SELECT string_agg(state || ':' || attempt || ':' || array_to_string(credentials_used, '+'), ',' ORDER BY step_number) FROM execution_steps WHERE session_id = {create.Session}"
            )
        ).ShouldBe("pending:0:,running:1:cred-a+cred-b,pending:0:");
        (
            await fixture.ScalarAsync(
                $"SELECT command_payload ->> 'command' FROM execution_steps WHERE session_id = {create.Session} AND step_number = 1"
            )
        ).ShouldBe("""["/bin/echo","hello 1"]""");
        (await fixture.ScalarAsync($"SELECT count(*) FROM agent_worker_assignments WHERE session_id = {create.Session}")).ShouldBe(1L);
        (await fixture.ScalarAsync($"SELECT count(*) FROM audit_log WHERE object = '{create.Session}'")).ShouldBe(1L);
        (await fixture.ScalarAsync($"SELECT string_agg(connector, ',' ORDER BY connector) FROM outbox WHERE key = 'n-{create.Session}'")).ShouldBe(
            "ops,pager"
        );
        (await fixture.ScalarAsync($"SELECT count(*) FROM outbox WHERE key = 'l-{create.Session}'")).ShouldBe(0L, "no connector takes it");
    }

    [Fact]
    public async Task NoSuchSession_Load_Null()
    {
        (await Journal.LoadHistoryAsync(new(404_404_404))).ShouldBeNull();
        (await Journal.GetLastSequenceAsync(new(404_404_404))).ShouldBe(0);
    }

    [Fact]
    public async Task B08_TwoStoresRaceOneSession_ExactlyOneWinsEachTurn()
    {
        await using var other = await fixture.OpenAsync();
        var last = Create(NewSession());
        await Journal.AppendCommitAsync(last);
        for (var turn = 0; turn < 30; turn++)
        {
            var (a, b) = (After(last, 3, "a"), After(last, 2, "b"));
            var results = await Task.WhenAll(Journal.AppendCommitAsync(a).AsTask(), other.Journal.AppendCommitAsync(b).AsTask());
            results.Select(r => r.Outcome).Order().ShouldBe([AppendOutcome.Committed, AppendOutcome.Conflict]);
            last = results[0].Outcome == AppendOutcome.Committed ? a : b;
        }
        var events = (await Journal.LoadHistoryAsync(last.Session))!.Events;
        events.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, events.Length).Select(n => (long)n));
        EventChain.FindFirstBreak(last.Tenant, last.Session, events, last.Events[^1].Hash).ShouldBeNull();
    }

    [Fact]
    public async Task SameSessionTwiceAtOnce_OneStore_SecondConflicts()
    {
        var create = Create(NewSession());
        await Journal.AppendCommitAsync(create);
        var results = await Task.WhenAll(Journal.AppendCommitAsync(After(create, 1, "a")).AsTask(), Journal.AppendCommitAsync(After(create, 1, "b")).AsTask());
        results.Select(r => r.Outcome).Order().ShouldBe([AppendOutcome.Committed, AppendOutcome.Conflict]);
    }

    [Fact]
    public async Task CreatedBefore_CreateAgain_Conflict()
    {
        var create = Create(NewSession());
        await Journal.AppendCommitAsync(create);
        (await Journal.AppendCommitAsync(create)).Outcome.ShouldBe(AppendOutcome.Conflict);
    }

    [Fact]
    public async Task A05_FiftyCreatesForOneTicket_OneLives_OthersLearnWhich()
    {
        await using var other = await fixture.OpenAsync();
        var creates = Enumerable.Range(0, 50).Select(_ => Create(NewSession(), "INC-RACE")).ToList();
        var results = await Task.WhenAll(creates.Select((c, n) => (n % 2 == 0 ? Journal : other.Journal).AppendCommitAsync(c).AsTask()));
        var winner = creates[Array.FindIndex(results, r => r.Outcome == AppendOutcome.Committed)].Session;
        results.Count(r => r.Outcome == AppendOutcome.Committed).ShouldBe(1);
        results.Where(r => r.Outcome != AppendOutcome.Committed).ShouldAllBe(r => r.Outcome == AppendOutcome.TicketBusy && r.OtherSession == winner);
    }

    [Fact]
    public async Task TicketOfEndedSession_Create_Committed()
    {
        var first = Create(NewSession(), "INC-AGAIN");
        await Journal.AppendCommitAsync(first);
        await Journal.AppendCommitAsync(After(first, state: SessionState.Completed));
        (await Journal.AppendCommitAsync(Create(NewSession(), "INC-AGAIN"))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task A02_FiftyCreatesWithOneKey_OneSession_AllOthersLearnIt()
    {
        await using var other = await fixture.OpenAsync();
        var mark = new IdempotencyMark("key-50", "body", "POST /api/v1/executions");
        var creates = Enumerable.Range(0, 50).Select(n => Create(NewSession(), $"INC-K{n}", mark: mark)).ToList();
        var results = await Task.WhenAll(creates.Select((c, n) => (n % 2 == 0 ? Journal : other.Journal).AppendCommitAsync(c).AsTask()));
        var winner = creates[Array.FindIndex(results, r => r.Outcome == AppendOutcome.Committed)].Session;
        results.Count(r => r.Outcome == AppendOutcome.Committed).ShouldBe(1);
        results.Where(r => r.Outcome != AppendOutcome.Committed).ShouldAllBe(
            r => r.Outcome == AppendOutcome.KeyUsed && r.EarlierRequest!.Session == winner && r.EarlierRequest.Status == 201
                && r.EarlierRequest.EventId == 2);
    }

    [Fact]
    public async Task A03_KeyUsedWithOtherBody_Append_AnswersTheFirstDigest()
    {
        var create = Create(NewSession(), mark: new("key-other", "digest-1", "r"));
        await Journal.AppendCommitAsync(create);
        var again = After(create) with { Idempotency = new("key-other", "digest-2", "r") };
        var result = await Journal.AppendCommitAsync(again);
        result.Outcome.ShouldBe(AppendOutcome.KeyUsed);
        result.EarlierRequest!.BodyDigest.ShouldBe("digest-1");
        (await Journal.LoadHistoryAsync(create.Session))!.Events.Length.ShouldBe(2);
    }

    [Fact]
    public async Task A04_SameKeyInAnotherTenant_Create_Independent()
    {
        var mark = new IdempotencyMark("key-tenants", "b", "r");
        (await Journal.AppendCommitAsync(Create(NewSession(), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
        (await Journal.AppendCommitAsync(Create(NewSession(), tenant: new("other"), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task KeyOlderThanADay_CreateAgain_Committed()
    {
        var mark = new IdempotencyMark("key-old", "b", "r");
        await Journal.AppendCommitAsync(Create(NewSession(), mark: mark));
        await fixture.ScalarAsync("UPDATE idempotency_keys SET created_at = created_at - interval '25 hours' WHERE key = 'key-old'");
        (await Journal.AppendCommitAsync(Create(NewSession(), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task TicketBusyWithKey_Create_LeavesTheKeyFree()
    {
        await Journal.AppendCommitAsync(Create(NewSession(), "INC-KEYFREE"));
        var mark = new IdempotencyMark("key-free", "b", "r");
        (await Journal.AppendCommitAsync(Create(NewSession(), "INC-KEYFREE", mark: mark))).Outcome.ShouldBe(AppendOutcome.TicketBusy);
        (await Journal.AppendCommitAsync(Create(NewSession(), mark: mark))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task OneBadAppendAmongMany_Append_HarmsNoOther()
    {
        var creates = Enumerable.Range(0, 40).Select(_ => Create(NewSession())).ToList();
        await Task.WhenAll(creates.Select(c => Journal.AppendCommitAsync(c).AsTask()));
        var appends = creates.Select(c => After(c)).ToList();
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
    public async Task TextThatPostgresCannotHold_Append_RefusedBeforeItIsSent(char bad)
    {
        var actor = $"with {bad} inside";
        var commit = Create(NewSession());
        commit = commit with { Events = [.. commit.Events.Select(e => e with { Actor = actor })] };
        await Should.ThrowAsync<ArgumentException>(async () => await Journal.AppendCommitAsync(commit));
    }

    [Fact]
    public async Task GapInEventIds_Append_RefusedBeforeItIsSent()
    {
        var commit = Create(NewSession(), events: 3);
        await Should.ThrowAsync<ArgumentException>(async () => await Journal.AppendCommitAsync(commit with { Events = commit.Events.RemoveAt(1) }));
    }

    [Fact]
    public async Task QueueFull_Append_Overloaded()
    {
        await using var small = await fixture.OpenAsync(new() { MaxQueuedAppends = 5 });
        // The queue fills up while the first appends are still in flight.
        var results = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => small.Journal.AppendCommitAsync(Create(NewSession())).AsTask()));
        results.ShouldContain(r => r.Outcome == AppendOutcome.Overloaded);
        results.ShouldContain(r => r.Outcome == AppendOutcome.Committed);
        (await small.Journal.AppendCommitAsync(Create(NewSession()))).Outcome.ShouldBe(AppendOutcome.Committed);
    }

    [Fact]
    public async Task OutputOfManyChunks_Load_KeepsOnlyTheLastOfARun()
    {
        var create = Create(NewSession());
        await Journal.AppendCommitAsync(create);
        var started = create.Events[0] with { EventType = EventTypes.StepStarted };
        await Journal.AppendCommitAsync(
            After(
                create,
                started,
                Output(0, 1, "stdout", "a"),
                Output(0, 1, "stdout", "b"),
                Output(0, 1, "stderr", "c"),
                started,
                Output(0, 2, "stdout", "d")
            )
        );
        var history = await Journal.LoadHistoryAsync(create.Session);
        history!.Events.Select(e => e.EventId).ShouldBe([1, 2, 3, 6, 7, 8]);
    }
}
