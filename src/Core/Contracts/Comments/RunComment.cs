using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Comments;

/// <summary>
/// A comment on a run. Comments cannot be edited. The author can withdraw a comment, which deletes its text but keeps the record.
/// </summary>
public sealed record RunComment
{
    public const int MaxTextLength = 4000;

    /// <summary>The maximum number of comments on a run, including withdrawn comments.</summary>
    public const int MaxPerSession = 200;

    /// <summary>The comment's ID.</summary>
    public required string CommentId { get; init; }

    /// <summary>The run that the comment belongs to.</summary>
    public required SessionId SessionId { get; init; }

    /// <summary>The user who wrote the comment.</summary>
    public required string Author { get; init; }

    /// <summary>When the comment was created.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The comment text, with secrets masked; null if the comment was withdrawn.</summary>
    public string? Text { get; init; }

    /// <summary>When the author withdrew the comment.</summary>
    public DateTimeOffset? WithdrawnAt { get; init; }
}

/// <summary>Persists comments on sessions. Methods throw <see cref="StoreUnavailableException"/> when the database is unavailable.</summary>
public interface ISessionCommentStore
{
    /// <summary>Returns a page of comments, oldest first.</summary>
    Task<Page<RunComment>> ListCommentsAsync(TenantId tenant, SessionId session, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>Returns the comment with this ID, or null if the session has none.</summary>
    Task<RunComment?> FindByIdAsync(TenantId tenant, SessionId session, string id, CancellationToken cancellationToken);

    /// <summary>Saves a new comment. Returns false if the session has reached its comment limit.</summary>
    Task<bool> TryAddAsync(RunComment comment, AuditEntry audit);

    /// <summary>Permanently deletes the comment's text. Returns false if the comment was already withdrawn.</summary>
    Task<bool> TryWithdrawAsync(RunComment withdrawn, AuditEntry audit);
}
