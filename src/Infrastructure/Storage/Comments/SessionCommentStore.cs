using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Comments;

/// <summary>Stores run comments. Each change is written atomically with its audit log entry.</summary>
internal sealed class SessionCommentStore(DatabaseExecutor database) : ISessionCommentStore
{
    private const string Columns = "comment_seq, session_id, comment_id, author, created_at, comment, withdrawn_at";

    private const string SelectSql = $"SELECT {Columns} FROM run_comments WHERE tenant_id = $1 AND session_id = $2";

    private const string SelectBySessionsSql =
        $"SELECT {Columns} FROM run_comments WHERE tenant_id = $1 AND session_id = ANY ($2) ORDER BY comment_seq";

    private static readonly string InsertSql = $"""
        INSERT INTO run_comments (tenant_id, session_id, comment_id, author, created_at, comment)
        SELECT $1, $2, $3, $4, $5, $6
        WHERE (SELECT count(*) FROM run_comments WHERE tenant_id = $1 AND session_id = $2) < {RunComment.MaxPerSession}
        RETURNING 1
        """;

    private const string WithdrawSql = """
        UPDATE run_comments SET comment = NULL, withdrawn_at = $4
        WHERE tenant_id = $1 AND session_id = $2 AND comment_id = $3 AND withdrawn_at IS NULL RETURNING 1
        """;

    private readonly FencedWriter _write = new(database);

    public async Task<Page<RunComment>> ListCommentsAsync(
        TenantId tenant, SessionId session, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(
            SelectSql + " AND comment_seq > $3 ORDER BY comment_seq LIMIT $4", tenant.Value, session.Value,
            PageCursorCodec.DecodeNumberCursor(cursor) ?? 0, limit + 1);
        var rows = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadComment), cancellationToken);
        return PageCursorCodec.CreatePage(rows, limit, r => r.Comment, r => PageCursorCodec.EncodeCursor(r.Seq));
    }

    internal async Task<ILookup<SessionId, RunComment>> ListBySessionsAsync(TenantId tenant, long[] sessions, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(SelectBySessionsSql, tenant.Value, sessions);
        var rows = await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadComment), cancellationToken);
        return rows.ToLookup(r => r.Comment.SessionId, r => r.Comment);
    }

    public async Task<RunComment?> FindByIdAsync(TenantId tenant, SessionId session, string id, CancellationToken cancellationToken)
    {
        var command = DatabaseExecutor.CreateCommand(SelectSql + " AND comment_id = $3", tenant.Value, session.Value, id);
        return (await database.QueryAsTenantAsync(tenant, command, DatabaseExecutor.CreateListReader(ReadComment), cancellationToken))
            .SingleOrDefault().Comment;
    }

    public Task<bool> TryAddAsync(RunComment comment, AuditEntry audit) =>
        WriteWithAuditAsync(InsertSql, comment, audit, comment.Author, comment.CreatedAt.UtcDateTime, comment.Text);

    public Task<bool> TryWithdrawAsync(RunComment withdrawn, AuditEntry audit) =>
        WriteWithAuditAsync(WithdrawSql, withdrawn, audit, withdrawn.WithdrawnAt?.UtcDateTime);

    private Task<bool> WriteWithAuditAsync(string fenceSql, RunComment comment, AuditEntry audit, params object?[] values) =>
        _write.TrySaveAsync(audit.Tenant.Value, fenceSql, [audit.Tenant.Value, comment.SessionId.Value, comment.CommentId, .. values], [audit]);

    private static (long Seq, RunComment Comment) ReadComment(NpgsqlDataReader row) => (row.GetInt64(0), new()
    {
        SessionId = new(row.GetInt64(1)),
        CommentId = row.GetString(2),
        Author = row.GetString(3),
        CreatedAt = new(row.GetDateTime(4)),
        Text = row.GetStringOrNull(5),
        WithdrawnAt = row.GetTimestampOrNull(6),
    });
}
