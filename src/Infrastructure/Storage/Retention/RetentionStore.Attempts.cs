using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Retention;

/// <summary>Tracks archive bundles that a server has started writing but has not yet recorded.</summary>
internal sealed partial class RetentionStore
{
    public async Task<bool> BeginArchive(string location, DateTimeOffset at) =>
        await database.WriteAsync(
            CancellationToken.None,
            DatabaseReads.Sql("INSERT INTO archive_attempts (location, began_at) VALUES ($1, $2) ON CONFLICT DO NOTHING", location, at.UtcDateTime)
        ) > 0;

    public Task<ImmutableArray<string>> GiveUpArchives() =>
        database.AsSystemAsync(
            DatabaseReads.Sql("UPDATE archive_attempts SET given_up = true RETURNING location"),
            DatabaseReads.ArrayOf(rows => rows.GetString(0))
        );

    public Task ForgetArchive(string location) =>
        database.WriteAsync(CancellationToken.None, DatabaseReads.Sql("DELETE FROM archive_attempts WHERE location = $1", location));
}
