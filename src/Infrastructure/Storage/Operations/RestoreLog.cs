using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>A restore that no server has signed yet.</summary>
/// <param name="AuditId">The first of its audit log entries.</param>
public sealed record UnsignedRestore(long AuditId, string Id, string Summary);

/// <summary>Finds the restores that <c>cavra restore</c> wrote to the audit log, and records their signatures.</summary>
public sealed class RestoreLog
{
    private const string SelectUnsignedSql = $"""
        SELECT audit_id, object, left(coalesce(detail, ''), 1000) FROM audit_log r
        WHERE tenant_id = '' AND action = '{RestoreNames.Action}'
            AND NOT EXISTS (SELECT FROM audit_log s WHERE s.tenant_id = '' AND s.action = '{RestoreNames.SignedAction}' AND s.object = r.object)
        ORDER BY at
        """;

    private const string InsertSignedSql = $"""
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, detail)
        SELECT tenant_id, now(), actor, '{RestoreNames.SignedAction}', object, outcome, $3 FROM audit_log
        WHERE audit_id >= $1 AND action = '{RestoreNames.Action}' AND object = $2
        """;

    private readonly DatabaseExecutor _database;

    internal RestoreLog(DatabaseExecutor database) => _database = database;

    public Task<IReadOnlyList<UnsignedRestore>> ListUnsignedAsync(CancellationToken cancellationToken) => _database.QueryAsSystemAsync(
        DatabaseExecutor.CreateCommand(SelectUnsignedSql),
        DatabaseExecutor.CreateListReader(row => new UnsignedRestore(row.GetInt64(0), row.GetString(1), row.GetString(2))),
        cancellationToken);

    public async Task<bool> IsAwaitingConfirmationAsync(CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(RestoreNames.SelectHoldSql);
        var holds = await _database.QueryAsSystemAsync(command, DatabaseExecutor.CreateListReader(row => row.GetString(0)), cancellationToken);
        return holds.Count > 0;
    }

    /// <summary>Writes the signed checkpoint to the audit log of every tenant that has the restore's entry.</summary>
    public Task RecordSignatureAsync(UnsignedRestore restore, string checkpoint, CancellationToken cancellationToken) =>
        _database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(InsertSignedSql, restore.AuditId, restore.Id, checkpoint));
}
