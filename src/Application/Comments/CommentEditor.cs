using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Comments;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Comments;

/// <summary>Adds and withdraws comments on runs and investigations. The text stays out of the audit log, where it could not be withdrawn.</summary>
public sealed class CommentEditor(IRunComments comments, TimeProvider time)
{
    /// <summary>Adds a comment. <paramref name="parentKind"/> is the audit log's name for the run or investigation.</summary>
    public async Task<Edit<RunComment>> AddAsync(Author author, string parentKind, SessionId parent, string text)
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
        return await comments.Add(comment, entry)
            ? new(comment) { IsNew = true }
            : Edit<RunComment>.Refused(ApiError.TooManyComments, $"The limit of {RunComment.MaxOfRun} comments has been reached.");
    }

    /// <summary>Removes the text of the author's own comment. Idempotent.</summary>
    public async Task<Edit<RunComment>> WithdrawAsync(
        Author author, string parentKind, SessionId parent, string id, CancellationToken cancellationToken)
    {
        var comment = await comments.Find(author.Actor.Tenant, parent, id, cancellationToken);
        if (comment is null) return Edit<RunComment>.Refused(ApiError.NotFound, "The comment was not found.");
        if (comment.Author != author.Actor.Subject)
            return Edit<RunComment>.Refused(ApiError.NotAuthor, $"Only {comment.Author} may withdraw this comment.");
        if (comment.WithdrawnAt is not null) return new(comment with { Text = null });

        var now = time.GetUtcNow();
        var withdrawn = comment with { Text = null, WithdrawnAt = now };
        var entry = author.CreateAuditEntry(now, "run.comment.withdraw", $"{parentKind}:{parent}", id);
        if (await comments.Withdraw(withdrawn, entry)) return new(withdrawn);
        return new(await comments.Find(author.Actor.Tenant, parent, id, cancellationToken) ?? withdrawn);
    }
}
