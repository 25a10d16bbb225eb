using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Queries;

/// <summary>What was pushed to connectors, and what could not be.</summary>
public interface INotificationLog
{
    /// <summary>A tenant's notifications, newest first. State: <c>pending</c>, <c>delivered</c>, <c>dead</c> or <c>all</c>.</summary>
    Task<Page<NotificationView>> List(
        TenantId tenant,
        string state,
        string? connector,
        int limit,
        string? cursor,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Makes a notification due now, whatever became of it before; null when the tenant has none of this number. The audit row goes with it, and the
    /// request's mark: repeated after a crash it is not sent once more.
    /// </summary>
    /// <param name="answer">The answer to keep with the mark.</param>
    Task<NotificationView?> Resend(
        TenantId tenant,
        long id,
        AuditEntry audit,
        IdempotencyMark? mark,
        Func<NotificationView, string> answer,
        CancellationToken cancellationToken
    );
}

/// <summary>One notification to one connector.</summary>
public sealed record NotificationView
{
#pragma warning disable CS1591 // docs/guides/approvals.md documents each field under the same name.
    public required long NotificationId { get; init; }
    public required string Connector { get; init; }
    public required string Event { get; init; }

    /// <summary><c>pending</c>, <c>delivered</c> or <c>dead</c>.</summary>
    public required string State { get; init; }
    public required int Attempts { get; init; }
    public required DateTimeOffset CreatedAt { get; init; }
    public DateTimeOffset? NextAttemptAt { get; init; }
    public DateTimeOffset? DeliveredAt { get; init; }
    public DateTimeOffset? DeadAt { get; init; }

    /// <summary>The HTTP status of the last attempt that got an answer.</summary>
    public int? LastStatus { get; init; }
    public string? LastError { get; init; }

    /// <summary>The same as <c>last_error</c>, by the name that people look for.</summary>
    public string? Error => LastError;
    public SessionId? SessionId { get; init; }
    public ApprovalId? ApprovalId { get; init; }
    public string? TicketId { get; init; }
    public string? Title { get; init; }
#pragma warning restore CS1591
}
