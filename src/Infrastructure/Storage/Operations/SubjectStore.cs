using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Storage.Operations;

/// <summary>Stores the subjects whose tokens have been seen. They form the directory used to evaluate approval quorums.</summary>
public sealed class SubjectStore
{
    private const string SelectSeenSql =
        "SELECT tenant_id, subject, roles, owner FROM directory_subjects WHERE seen_at >= $1 ORDER BY tenant_id, subject";

    private const string UpsertSql = """
        INSERT INTO directory_subjects (tenant_id, subject, roles, seen_at, owner) VALUES ($1, $2, $3, $4, $5::text)
        ON CONFLICT (tenant_id, subject) DO UPDATE SET roles = excluded.roles, seen_at = excluded.seen_at, owner = excluded.owner
        """;

    private readonly DatabaseExecutor _database;

    internal SubjectStore(DatabaseExecutor database) => _database = database;

    /// <summary>Returns the subjects seen since the given time, grouped by tenant.</summary>
    public async Task<ILookup<TenantId, Subject>> ListSeenSinceAsync(DateTimeOffset since)
    {
        var rows = await _database.QueryAsSystemAsync(DatabaseExecutor.CreateCommand(SelectSeenSql, since.UtcDateTime),
            DatabaseExecutor.CreateListReader(r => (
            Tenant: new TenantId(r.GetString(0)),
            Subject: new Subject(r.GetString(1), [.. (string[])r.GetValue(2)]) { Owner = r.GetStringOrNull(3) })));
        return rows.ToLookup(r => r.Tenant, r => r.Subject);
    }

    /// <summary>Returns the roles in the subject's most recently seen token, or null if the subject is unknown.</summary>
    public Task<ImmutableArray<string>?> FindRolesAsync(TenantId tenant, string subject) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand("SELECT roles FROM directory_subjects WHERE tenant_id = $1 AND subject = $2", tenant.Value, subject),
        async (reader, token) => await reader.ReadAsync(token) ? [.. (string[])reader.GetValue(0)] : (ImmutableArray<string>?)null);

    /// <summary>Records that a subject was seen with its current roles.</summary>
    public Task RecordSeenAsync(TenantId tenant, Subject subject, DateTimeOffset seenAt) =>
        _database.ExecuteBatchAsync(
            CancellationToken.None,
            DatabaseExecutor.CreateCommand(UpsertSql, tenant.Value, subject.Name, subject.Roles.ToArray(), seenAt.UtcDateTime, subject.Owner)
        );
}
