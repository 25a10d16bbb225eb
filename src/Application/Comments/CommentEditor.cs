using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Comments;

/// <summary>Adds and withdraws comments on runs and investigations. The text stays out of the audit log, where it could not be withdrawn.</summary>
public sealed class CommentEditor(ISessionCommentStore comments, TimeProvider time)
{
    /// <summary>Adds a comment. <paramref name="parentKind"/> is the audit log's name for the run or investigation.</summary>
    public async Task<EditResult<RunComment>> AddCommentAsync(ChangeAuthor author, string parentKind, SessionId parent, string text)
    {
        var comment = new RunComment
        {
            CommentId = "cmt-" + RandomNumberGenerator.GetHexString(12, lowercase: true),
            SessionId = parent,
            Author = author.Actor.Subject,
            CreatedAt = time.GetUtcNow(),
            Text = text,
        };
        var entry = author.CreateAuditEntry(comment.CreatedAt, "run.comment", $"{parentKind}:{parent}", comment.CommentId);
        return await comments.TryAddAsync(comment, entry)
            ? new(comment) { IsNew = true }
            : EditResult<RunComment>.FromRefusal(ApiError.TooManyComments, $"The limit of {RunComment.MaxPerSession} comments has been reached.");
    }

    /// <summary>Removes the text of the author's own comment. Idempotent.</summary>
    public async Task<EditResult<RunComment>> WithdrawCommentAsync(
        ChangeAuthor author, string parentKind, SessionId parent, string id, CancellationToken cancellationToken)
    {
        var comment = await comments.FindByIdAsync(author.Actor.Tenant, parent, id, cancellationToken);
        if (comment is null) return EditResult<RunComment>.FromRefusal(ApiError.NotFound, "The comment was not found.");
        if (comment.Author != author.Actor.Subject)
            return EditResult<RunComment>.FromRefusal(ApiError.NotAuthor, $"Only {comment.Author} may withdraw this comment.");
        if (comment.WithdrawnAt is not null) return new(comment with { Text = null });

        var now = time.GetUtcNow();
        var withdrawn = comment with { Text = null, WithdrawnAt = now };
        var entry = author.CreateAuditEntry(now, "run.comment.withdraw", $"{parentKind}:{parent}", id);
        if (await comments.TryWithdrawAsync(withdrawn, entry)) return new(withdrawn);
        return new(await comments.FindByIdAsync(author.Actor.Tenant, parent, id, cancellationToken) ?? withdrawn);
    }
}
