using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Faults;

/// <summary>Tests commits whose connection drops midway, so that the outcome is unknown until the store checks it.</summary>
[Trait("Tier", "Slow")]
public sealed class CommitConnectionLossTests(StorageFixture fixture) : IClassFixture<StorageFixture>, IAsyncLifetime
{
    private ConnectionDroppingProxy _proxy = null!;
    private PostgresStorage _storage = null!;

    public async ValueTask InitializeAsync()
    {
        var direct = new NpgsqlConnectionStringBuilder(fixture.Database.OwnerConnectionString);
        _proxy = new(direct.Host!);
        direct.Host = _proxy.Host;
        _storage = await PostgresStorage.OpenAsync(direct.ConnectionString, new(), _ => null, TimeProvider.System, NullLoggerFactory.Instance);
        // Warm up the connection and its prepared statements before dropping anything.
        for (var n = 0; n < 3; n++) await _storage.Journal.AppendCommitAsync(CreateNextCommit(await AppendNewSessionAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        await _storage.DisposeAsync();
        await _proxy.DisposeAsync();
    }

    [Fact]
    public async Task F01_AppendCommit_ResponseLost_CommitsOnce()
    {
        var create = await AppendNewSessionAsync();
        _proxy.ScheduleDrop(ConnectionDroppingProxy.ConnectionDropPoint.BeforeAnswer);
        (await _storage.Journal.AppendCommitAsync(CreateNextCommit(create))).Outcome.ShouldBe(AppendOutcome.Committed);
        _proxy.DropCount.ShouldBe(1);
        await AssertSessionStoredAsync(create.Session, 5);
    }

    [Fact]
    public async Task F01_AppendCommit_CreateResponseLost_CommitsOnce()
    {
        var create = CreateFirstCommit(NextSessionId(), mark: new($"lost-{Guid.NewGuid()}", "b", "r"));
        _proxy.ScheduleDrop(ConnectionDroppingProxy.ConnectionDropPoint.BeforeAnswer);
        (await _storage.Journal.AppendCommitAsync(create)).Outcome.ShouldBe(AppendOutcome.Committed);
        _proxy.DropCount.ShouldBe(1);
        await AssertSessionStoredAsync(create.Session, 2);
    }

    [Fact]
    public async Task F01_AppendCommit_RequestLost_RetriesAndCommitsOnce()
    {
        var create = await AppendNewSessionAsync();
        _proxy.ScheduleDrop(ConnectionDroppingProxy.ConnectionDropPoint.BeforeRequest);
        (await _storage.Journal.AppendCommitAsync(CreateNextCommit(create))).Outcome.ShouldBe(AppendOutcome.Committed);
        _proxy.DropCount.ShouldBe(1);
        await AssertSessionStoredAsync(create.Session, 5);
    }

    [Fact]
    public async Task F01_AppendCommit_BatchResponseLost_ResolvesEachOutcome()
    {
        var creates = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => AppendNewSessionAsync()));
        // Another writer advances half of the sessions first, so their appends must conflict.
        foreach (var create in creates.Take(10))
            (await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(create, 2, "rival"))).Outcome.ShouldBe(AppendOutcome.Committed);
        _proxy.ScheduleDrop(ConnectionDroppingProxy.ConnectionDropPoint.BeforeAnswer);
        var results = await Task.WhenAll(creates.Select(c => _storage.Journal.AppendCommitAsync(CreateNextCommit(c)).AsTask()));
        _proxy.DropCount.ShouldBe(1);
        results.Take(10).ShouldAllBe(r => r.Outcome == AppendOutcome.Conflict);
        results.Skip(10).ShouldAllBe(r => r.Outcome == AppendOutcome.Committed);
        foreach (var create in creates) await AssertSessionStoredAsync(create.Session, creates.Take(10).Contains(create) ? 4 : 5);
    }

    [Fact]
    public async Task F01_AppendCommit_RepeatedConnectionDrops_StoresEachEventOnce()
    {
        var random = new Random(17);
        var last = await AppendNewSessionAsync();
        for (var n = 0; n < 20; n++)
        {
            _proxy.ScheduleDrop(random.Next(2) == 0
                ? ConnectionDroppingProxy.ConnectionDropPoint.BeforeAnswer
                : ConnectionDroppingProxy.ConnectionDropPoint.BeforeRequest);
            var next = CreateNextCommit(last, 1 + random.Next(3), $"turn {n}");
            (await _storage.Journal.AppendCommitAsync(next)).Outcome.ShouldBe(AppendOutcome.Committed);
            last = next;
        }
        _proxy.DropCount.ShouldBe(20);
        await AssertSessionStoredAsync(last.Session, last.Events[^1].EventId);
    }

    private async Task<SessionCommit> AppendNewSessionAsync()
    {
        var create = CreateFirstCommit(NextSessionId());
        (await _storage.Journal.AppendCommitAsync(create)).Outcome.ShouldBe(AppendOutcome.Committed);
        return create;
    }

    private async Task AssertSessionStoredAsync(SessionId session, long eventCount)
    {
        (await fixture.Storage.Journal.LoadHistoryAsync(session))!.Events.Length.ShouldBe((int)eventCount);
        (await fixture.Storage.ChainVerifier.FindChainBreakAsync(session)).ShouldBeNull();
        (await fixture.QueryScalarAsync($"SELECT count(*) FROM execution_steps WHERE session_id = {session}")).ShouldBe(3L);
    }
}
