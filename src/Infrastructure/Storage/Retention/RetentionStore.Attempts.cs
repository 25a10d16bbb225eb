using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Retention;

/// <summary>Tracks archive bundles that a server has started writing but has not yet recorded.</summary>
internal sealed partial class RetentionStore
{
    public async Task<bool> TryStartArchiveAsync(string location, DateTimeOffset at) =>
        await database.ExecuteBatchAsync(
            CancellationToken.None,
            DatabaseExecutor.CreateCommand(
                "INSERT INTO archive_attempts (location, began_at) VALUES ($1, $2) ON CONFLICT DO NOTHING", location, at.UtcDateTime)
        ) > 0;

    public Task<ImmutableArray<string>> AbandonPendingArchivesAsync() =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand("UPDATE archive_attempts SET given_up = true RETURNING location"),
            DatabaseExecutor.CreateArrayReader(rows => rows.GetString(0))
        );

    public Task RemovePendingArchiveAsync(string location) =>
        database.ExecuteBatchAsync(
            CancellationToken.None, DatabaseExecutor.CreateCommand("DELETE FROM archive_attempts WHERE location = $1", location));
}
