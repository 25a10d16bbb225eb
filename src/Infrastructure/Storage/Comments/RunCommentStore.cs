using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Comments;

/// <summary>Stores run comments. Each change is written atomically with its audit log entry.</summary>
internal sealed class RunCommentStore(DatabaseReads database) : IRunComments
{
    private const string Select = """
        SELECT comment_seq, session_id, comment_id, author, created_at, comment, withdrawn_at FROM run_comments
        WHERE tenant_id = $1 AND session_id = $2
        """;

    private static readonly string Insert = $"""
        INSERT INTO run_comments (tenant_id, session_id, comment_id, author, created_at, comment)
        SELECT $1, $2, $3, $4, $5, $6
        WHERE (SELECT count(*) FROM run_comments WHERE tenant_id = $1 AND session_id = $2) < {RunComment.MaxOfRun}
        RETURNING 1
        """;

    private const string Update = """
        UPDATE run_comments SET comment = NULL, withdrawn_at = $4
        WHERE tenant_id = $1 AND session_id = $2 AND comment_id = $3 AND withdrawn_at IS NULL RETURNING 1
        """;

    private readonly FencedWrite _write = new(database);

    public async Task<Page<RunComment>> List(TenantId tenant, SessionId session, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(
            Select + " AND comment_seq > $3 ORDER BY comment_seq LIMIT $4", tenant.Value, session.Value, Cursors.Single(cursor) ?? 0, limit + 1);
        var rows = await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(Read), cancellationToken);
        return Cursors.Page(rows, limit, r => r.Comment, r => Cursors.Of(r.Seq));
    }

    public async Task<RunComment?> Find(TenantId tenant, SessionId session, string id, CancellationToken cancellationToken)
    {
        var command = DatabaseReads.Sql(Select + " AND comment_id = $3", tenant.Value, session.Value, id);
        return (await database.AsTenantAsync(tenant, command, DatabaseReads.ListOf(Read), cancellationToken)).SingleOrDefault().Comment;
    }

    public Task<bool> Add(RunComment comment, AuditEntry audit) =>
        WriteAsync(Insert, comment, audit, comment.Author, comment.CreatedAt.UtcDateTime, comment.Text);

    public Task<bool> Withdraw(RunComment withdrawn, AuditEntry audit) =>
        WriteAsync(Update, withdrawn, audit, withdrawn.WithdrawnAt?.UtcDateTime);

    private Task<bool> WriteAsync(string fence, RunComment comment, AuditEntry audit, params object?[] values) =>
        _write.SaveAsync(audit.Tenant.Value, fence, [audit.Tenant.Value, comment.SessionId.Value, comment.CommentId, .. values], [audit]);

    private static (long Seq, RunComment Comment) Read(NpgsqlDataReader row) => (row.GetInt64(0), new()
    {
        SessionId = new(row.GetInt64(1)),
        CommentId = row.GetString(2),
        Author = row.GetString(3),
        CreatedAt = new(row.GetDateTime(4)),
        Text = row.TextOrNull(5),
        WithdrawnAt = row.InstantOrNull(6),
    });
}
