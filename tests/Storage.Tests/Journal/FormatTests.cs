using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Storage.Tests.Journal.Samples;

namespace Cavra.Actors.Storage.Tests.Journal;

/// <summary>Heads and shared rows begin with format level 6: what is written before it, while it is raised, and after it.</summary>
public sealed class FormatTests : IAsyncLifetime
{
    private TestDatabase _database = null!;

    /// <summary>A host that has not seen the level rise.</summary>
    private PostgresStorage _behind = null!;
    private PostgresStorage _ahead = null!;

    public async ValueTask InitializeAsync()
    {
        _database = await TestDatabase.CreateAsync();
        await _database.ExecuteAsync($"UPDATE installation SET format_level = {FormatLevel.Fifth}");
        (_behind, _ahead) = (await Open(), await Open());
        await _ahead.FormatLevels.Rise(FormatLevel.Sixth, TimeSpan.Zero, default);
    }

    public async ValueTask DisposeAsync()
    {
        await _behind.DisposeAsync();
        await _ahead.DisposeAsync();
        await _database.DisposeAsync();
    }

    [Fact]
    public async Task F04_BelowTheLevel_Rows_AreThoseThatEarlierHostsReadAndWrite()
    {
        var create = Create(NewSession());
        await Append(_behind, create);
        await Append(_behind, After(create) with { ChangesOnlyPosition = true });

        (await Read("SELECT count(*) || ' ' || count(followers) FROM execution_events")).ShouldBe("5 0");
        (await Read("SELECT count(*)::text FROM session_heads")).ShouldBe("0");
        (await WinsByTheEarlierFence(create, 5)).ShouldBeTrue();
    }

    [Fact]
    public async Task B08_SessionWithAHead_HostThatFencesByTheRow_NeverWins()
    {
        var create = Create(NewSession());
        await Append(_ahead, create);
        (await WinsByTheEarlierFence(create, 2)).ShouldBeFalse();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task B08_HostsOnBothSidesOfTheRise_RaceOneSession_OneWinsEachTurn(bool isCreatedAhead)
    {
        var last = Create(NewSession());
        await Append(isCreatedAhead ? _ahead : _behind, last);
        foreach (var host in new[] { _ahead, _behind, _ahead }) await Append(host, last = After(last));
        for (var turn = 0; turn < 10; turn++)
        {
            var (a, b) = (After(last, 3, "a"), After(last, 2, "b"));
            var results = await Task.WhenAll(_ahead.Journal.Append(a).AsTask(), _behind.Journal.Append(b).AsTask());
            results.Select(r => r.Outcome).Order().ShouldBe([AppendOutcome.Committed, AppendOutcome.Conflict]);
            last = results[0].Outcome == AppendOutcome.Committed ? a : b;
        }

        await Append(isCreatedAhead ? _behind : _ahead, last = After(last, state: SessionState.Completed));
        (await _ahead.Chains.Check(last.Session)).ShouldBeNull();
        (await Read("SELECT last_event_seq::text FROM execution_sessions")).ShouldBe($"{last.Events[^1].EventId}");
        (await Read("SELECT count(*)::text FROM session_heads")).ShouldBe("0");
    }

    [Fact]
    public async Task SessionGoesOn_OnlyItsHeadIsWritten_AndEveryReaderFindsIt()
    {
        var create = Create(NewSession());
        var begun = After(create);
        await Append(_ahead, create);
        await Append(_ahead, begun);
        var version = await Read("SELECT xmin::text FROM execution_sessions");
        var (at, next) = (begun.Row.UpdatedAt.AddHours(1), After(begun));
        await Append(_ahead, next with { ChangesOnlyPosition = true, Row = next.Row with { CurrentStep = 3, UpdatedAt = at, DeadlineAt = at } });

        (await Read("SELECT xmin::text FROM execution_sessions")).ShouldBe(version);
        var listed = (await _ahead.Sessions.List(Tenant, new SessionFilter(), default)).Items.ShouldHaveSingleItem();
        (listed.State, listed.CurrentStep, listed.LastEventSeq).ShouldBe((SessionState.Executing, 3, 8));
        (await _ahead.Sessions.Head(Tenant, create.Session, default))!.LastEventSeq.ShouldBe(8);
        (await _ahead.Evidence.Head(Tenant, create.Session, default))!.Hash.ToArray().ShouldBe([.. next.Events[^1].Hash]);
        (await _ahead.ChainHeads.ChangedSince(at.AddSeconds(-1), default, 10, default)).ShouldHaveSingleItem();
        (await _ahead.Changes.Since(Tenant, at.AddSeconds(-1), default)).Changes.ShouldHaveSingleItem();
        (await _ahead.Recovery.LiveSessions(default, 10, at.AddSeconds(1))).ShouldBe([create.Session]);
        (await _ahead.Recovery.LiveSessions(default, 10, at.AddSeconds(-1))).ShouldBeEmpty();
    }

    [Fact]
    public async Task I3_EventsOfAllKinds_InSharedRows_AreReadAsWritten_FromEveryPlace()
    {
        var create = Create(NewSession());
        var usual = create.Events[0];
        var commit = After(create, [
            usual, usual with { StepNumber = null, WorkerId = null }, usual with { Actor = "tab\there" }, usual with { WorkerId = "" },
            usual with { Payload = "{\n}" }, usual with { Payload = """{"said":"\u0000\t\ud800"}""" }, usual with { TraceId = null },
            usual with { CreatedAt = usual.CreatedAt.AddMilliseconds(1) }, usual, Output(0, 1, "stdout", "a"), usual,
            usual with { EventType = EventTypes.StepFailed }, .. Enumerable.Repeat(usual, 70)]);
        await Append(_ahead, create);
        await Append(_ahead, commit);
        List<string> written = [.. create.Events.Concat(commit.Events).Select(Shown)];

        for (var since = 0; since <= written.Count; since++)
        {
            (await _ahead.Sessions.Events(Tenant, create.Session, since, 40, 1 << 20, default)).Select(Shown).ShouldBe(written.Skip(since).Take(40));
            (await _ahead.Sessions.Events(Tenant, create.Session, since, 1, 1 << 20, default)).Select(Shown).ShouldBe(written.Skip(since).Take(1));
        }

        (await _ahead.Chains.Check(create.Session)).ShouldBeNull();
        (await Read("SELECT count(*)::text FROM execution_events")).ShouldBe("13");
        (await _database.ReadAsync("""
            SELECT concat_ws('|', event_id, event_type, step_number, actor, worker_id, upper(encode(hash, 'hex')), payload) FROM every_event ORDER BY event_id
            """)).ShouldBe(written);
    }

    private static string Shown(StoredEvent e) => string.Join(
        '|', new object?[] { e.EventId, e.EventType, e.StepNumber, e.Actor, e.WorkerId, Convert.ToHexString(e.Hash.AsSpan()), e.Payload }
            .OfType<object>());

    private static async Task Append(PostgresStorage host, SessionCommit commit) =>
        (await host.Journal.Append(commit)).Outcome.ShouldBe(AppendOutcome.Committed);

    // The condition of release 6e0db432.
    private async Task<bool> WinsByTheEarlierFence(SessionCommit of, long expected) =>
        await Read($"SELECT count(*)::text FROM execution_sessions WHERE session_id = {of.Session} AND last_event_seq = {expected}") == "1";

    private async Task<string> Read(string query) => (await _database.ReadAsync(query)).ShouldHaveSingleItem();

    private Task<PostgresStorage> Open() =>
        PostgresStorage.OpenAsync(_database.OwnerConnectionString, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance);
}
