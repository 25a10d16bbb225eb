using Cavra.Actors.Journal;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

/// <summary>After a restart, all active sessions load their history at the same time.</summary>
[Trait("Tier", "Slow")]
public sealed class ConcurrentHistoryLoadTests
{
    [Fact]
    public async Task LoadHistory_ThousandsOfConcurrentCalls_AllSucceed()
    {
        await using var database = await TestDatabase.CreateAsync();
        var options = new StorageOptions { StoreConnections = 1, CommandTimeout = TimeSpan.FromSeconds(1) };
        await using var storage = await PostgresStorage.OpenAsync(
            database.OwnerConnectionString, options, _ => null, TimeProvider.System, NullLoggerFactory.Instance);
        var created = CreateFirstCommit(NextSessionId());
        (await storage.Journal.AppendCommitAsync(created)).Outcome.ShouldBe(AppendOutcome.Committed);

        // Start more reads than one connection can serve within the one-second connection timeout.
        var histories = await Task.WhenAll(Enumerable.Range(0, 10_000).Select(_ => storage.Journal.LoadHistoryAsync(created.Session)));

        histories.ShouldAllBe(history => history != null);
    }
}
