using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Storage.Journal;

/// <summary>Validates a commit before it is sent. An invalid commit is a bug in the caller and would fail the whole batch.</summary>
internal static class SessionCommitValidator
{
    internal static void EnsureValid(SessionCommit commit)
    {
        if (commit.ExpectedSeq < 0) throw CreateInvalidCommitException(commit, "a negative expected sequence number");
        var expected = commit.ExpectedSeq;
        foreach (var stored in commit.Events)
        {
            if (stored.SessionId != commit.Session) throw CreateInvalidCommitException(commit, $"an event from run {stored.SessionId}");
            if (stored.EventId != ++expected) throw CreateInvalidCommitException(commit, $"event {stored.EventId} instead of event {expected}");
            if (stored.Hash.IsDefault || stored.Hash.Length != EventChain.HashBytes)
                throw CreateInvalidCommitException(commit, $"event {stored.EventId} without a hash");
            if (!IsStorableText(stored.Payload) || !IsStorableText(stored.Actor) || !IsStorableText(stored.WorkerId)
                || !IsStorableText(stored.TraceId))
                throw CreateInvalidCommitException(commit, $"event {stored.EventId} with a NUL character or an unpaired surrogate");
        }
        if (commit.ExpectedSeq == 0 && (commit.Row.Static is null || commit.Plan is null || commit.Events.IsEmpty))
            throw CreateInvalidCommitException(commit, "a create operation without a static row, plan or events");
        EnsureRowsAreStorable(commit);
    }

    /// <summary>Returns whether PostgreSQL can store the text, which must contain no NUL characters or unpaired surrogates.</summary>
    internal static bool IsStorableText(string? text)
    {
        if (text is null) return true;
        if (text.Contains('\0', StringComparison.Ordinal)) return false;
        var span = text.AsSpan();
        for (var index = span.IndexOfAnyInRange('\ud800', '\udfff'); index >= 0;)
        {
            if (!char.IsHighSurrogate(span[index]) || index + 1 >= span.Length || !char.IsLowSurrogate(span[index + 1])) return false;
            span = span[(index + 2)..];
            index = span.IndexOfAnyInRange('\ud800', '\udfff');
        }
        return true;
    }

    private static void EnsureRowsAreStorable(SessionCommit commit)
    {
        var isStorable = commit.Row.Static is not { } row
            || (IsStorableText(row.TicketId) && IsStorableText(row.RunbookId) && IsStorableText(row.RequestedBy)
                && IsStorableText(row.IdempotencyKey));
        isStorable &= commit.Idempotency is not { } idempotency
            || (IsStorableText(idempotency.Key) && IsStorableText(idempotency.Route) && IsStorableText(idempotency.BodyDigest));
        foreach (var assignment in commit.Assignments)
            isStorable &= IsStorableText(assignment.FailureReason) && IsStorableText(assignment.WorkerId.Value);
        foreach (var notice in commit.Outbox) isStorable &= IsStorableText(notice.Key) && IsStorableText(notice.PayloadJson);
        isStorable &= AreAuditEntriesStorable(commit.Audit);
        if (!isStorable) throw CreateInvalidCommitException(commit, "a NUL character or an unpaired surrogate in a row");
    }

    private static bool AreAuditEntriesStorable(ImmutableArray<AuditEntry> entries)
    {
        foreach (var entry in entries)
        {
            if (!IsStorableText(entry.Actor) || !IsStorableText(entry.Object) || !IsStorableText(entry.Detail) || !IsStorableText(entry.Action)
                || !IsStorableText(entry.Ip))
                return false;
        }
        return true;
    }

    private static ArgumentException CreateInvalidCommitException(SessionCommit commit, string defect)
        => new($"The commit for run {commit.Session} after event {commit.ExpectedSeq} has {defect}.", nameof(commit));
}
