using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Comments;

/// <summary>
/// What somebody wrote about a run. It cannot be changed. Its author may withdraw it: the text is gone then, and the fact stays.
/// </summary>
public sealed record RunComment
{
    /// <summary>Most characters of a text.</summary>
    public const int MaxText = 4000;

    /// <summary>Most comments of a run, withdrawn ones included.</summary>
    public const int MaxOfRun = 200;

    /// <summary>Its id.</summary>
    public required string CommentId { get; init; }

    /// <summary>The run.</summary>
    public required SessionId SessionId { get; init; }

    /// <summary>Who wrote it.</summary>
    public required string Author { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The text as it was written, with secrets masked; null once it was withdrawn.</summary>
    public string? Text { get; init; }

    /// <summary>When its author withdrew it.</summary>
    public DateTimeOffset? WithdrawnAt { get; init; }
}

/// <summary>Comments, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface IRunComments
{
    /// <summary>A page, the oldest first.</summary>
    Task<Page<RunComment>> List(TenantId tenant, SessionId session, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>One; null when the run has none of this id.</summary>
    Task<RunComment?> Find(TenantId tenant, SessionId session, string id, CancellationToken cancellationToken);

    /// <summary>Keeps a new one; false when the run has as many as it may.</summary>
    Task<bool> Add(RunComment comment, AuditEntry audit);

    /// <summary>Removes the text for good; false when that was done before.</summary>
    Task<bool> Withdraw(RunComment withdrawn, AuditEntry audit);
}
