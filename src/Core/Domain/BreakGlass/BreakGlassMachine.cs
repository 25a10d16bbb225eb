using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.BreakGlass;

/// <summary>A command for a tenant's break-glass state machine. Each command carries the ID and the current time.</summary>
internal abstract record BreakGlassCommand(string Id, DateTimeOffset Now)
{
    /// <summary>Returns whether anyone can review an item. One that nobody can review stays open, but blocks no other request.</summary>
    public Func<BreakGlassItem, bool> HasReviewer { get; init; } = _ => true;

    public sealed record RequestAccess(string Id, Actor Actor, string TicketId, string Reason, int Hours, DateTimeOffset Now)
        : BreakGlassCommand(Id, Now);

    public sealed record Confirm(string Id, Actor Actor, DateTimeOffset Now) : BreakGlassCommand(Id, Now);

    /// <summary>Withdraws or rejects a request that is not confirmed yet.</summary>
    public sealed record Decline(string Id, Actor Actor, DateTimeOffset Now) : BreakGlassCommand(Id, Now);

    public sealed record Review(string Id, Actor Actor, string Notes, DateTimeOffset Now) : BreakGlassCommand(Id, Now);

    /// <summary>Declares an emergency change that the on-call engineer makes without approval.</summary>
    public sealed record Declare(
        string Id, Actor Actor, SessionId Session, string TicketId, string Reason, ImmutableArray<string> SkippedApprovers, DateTimeOffset Now)
        : BreakGlassCommand(Id, Now);

    /// <summary>Records an emergency login that root issues for a person.</summary>
    public sealed record IssueLogin(string Id, Actor Person, string Reason, int Hours, DateTimeOffset Now) : BreakGlassCommand(Id, Now);

    /// <summary>Withdraws an emergency change whose session did not start.</summary>
    public sealed record Withdraw(string Id, DateTimeOffset Now) : BreakGlassCommand(Id, Now);

    /// <summary>Lets a request or active access expire now, because one of its admins was removed.</summary>
    public sealed record End(string Id, DateTimeOffset Now) : BreakGlassCommand(Id, Now);

    /// <summary>Advances time, which can expire a request or make its review overdue.</summary>
    public sealed record Tick(string Id, DateTimeOffset Now) : BreakGlassCommand(Id, Now);
}

/// <summary>The kind of state change that a break-glass command caused.</summary>
internal enum BreakGlassChange
{
    Requested,
    Activated,
    Expired,
    ReviewOverdue,
    Reviewed,
    Declared,
    Withdrawn,
    LoginIssued,
    Declined,
}

/// <summary>The result of a break-glass command: the updated item and the kind of change, no change, or a refusal.</summary>
internal readonly record struct BreakGlassDecision(BreakGlassItem? UpdatedItem, BreakGlassChange? Change, Refusal? Refusal = null);

/// <summary>
/// The pure state machine for break-glass. Its state is the tenant's open items by ID. Tests explore it to generate the table in
/// tests/Domain.Tests/Snapshots/break-glass-states.md.
/// </summary>
internal static class BreakGlassMachine
{
    /// <summary>The maximum number of hours that break-glass can stay active.</summary>
    public const int MaxHours = 4;

    /// <summary>The time from activation until the review is due.</summary>
    public static readonly TimeSpan ReviewPeriod = TimeSpan.FromHours(24);

    public static BreakGlassDecision HandleCommand(ImmutableDictionary<string, BreakGlassItem> items, BreakGlassCommand command)
    {
        var item = items.GetValueOrDefault(command.Id)?.ExpireIfDue(command.Now);
        return command switch
        {
            BreakGlassCommand.RequestAccess when item is not null => new(item, null),
            BreakGlassCommand.RequestAccess request => HandleRequest(items, request),
            BreakGlassCommand.Declare declare => item is not null ? new(item, null) : new(CreateEmergencyItem(declare), BreakGlassChange.Declared),
            BreakGlassCommand.IssueLogin login => item is not null ? new(item, null) : new(CreateLoginItem(login), BreakGlassChange.LoginIssued),
            BreakGlassCommand.Tick tick => item is null ? default : HandleTick(items[tick.Id], tick.Now),
            _ when item is null => CreateRefusal(ApiError.NotFound, "Break-glass request not found."),
            BreakGlassCommand.Confirm confirm => HandleConfirm(items, item, confirm),
            BreakGlassCommand.Decline decline => HandleDecline(item, decline),
            BreakGlassCommand.Review review => HandleReview(item, review),
            BreakGlassCommand.End end => item.State is BreakGlassState.Requested or BreakGlassState.Active
                ? new(item with { State = BreakGlassState.Expired, ExpiresAt = end.Now }, BreakGlassChange.Expired)
                : new(item, null),
            BreakGlassCommand.Withdraw withdraw => new(
                item with { State = BreakGlassState.Reviewed, ReviewedBy = "system", ReviewedAt = withdraw.Now, Notes = "the run did not start" },
                BreakGlassChange.Withdrawn),
            _ => throw new InvalidOperationException($"Unsupported command type: {command.GetType().Name}."),
        };
    }

    /// <summary>Returns the ID of the break-glass item that records the session's emergency change.</summary>
    public static string GetEmergencyId(SessionId session) => $"em-{session}";

    /// <summary>Returns the time of the item's next automatic state change, or null if there is none.</summary>
    public static DateTimeOffset? GetNextDeadline(BreakGlassItem item) => item.State switch
    {
        BreakGlassState.Requested or BreakGlassState.Active => item.ExpiresAt,
        BreakGlassState.Expired when item is { IsAwaitingReview: true, ReviewOverdue: false } => item.ReviewDueAt,
        _ => null,
    };

    private static BreakGlassDecision HandleRequest(ImmutableDictionary<string, BreakGlassItem> items, BreakGlassCommand.RequestAccess request)
    {
        if (RefuseIfReviewPending(items, request) is { } refusal)
            return refusal;
        var item = new BreakGlassItem
        {
            BreakGlassId = request.Id,
            TenantId = request.Actor.Tenant,
            State = BreakGlassState.Requested,
            TicketId = request.TicketId,
            Reason = request.Reason,
            Hours = Math.Clamp(request.Hours, 1, MaxHours),
            RequestedBy = request.Actor.Subject,
            RequestedByOwner = request.Actor.Owner,
            RequestedAt = request.Now,
            ExpiresAt = request.Now + TimeSpan.FromHours(Math.Clamp(request.Hours, 1, MaxHours)),
        };
        return new(item, BreakGlassChange.Requested);
    }

    /// <summary>
    /// Creates an item that is already expired and only awaits review. It grants no access, because the emergency session has its own plan.
    /// </summary>
    private static BreakGlassItem CreateEmergencyItem(BreakGlassCommand.Declare declare) => new()
    {
        BreakGlassId = declare.Id,
        TenantId = declare.Actor.Tenant,
        State = BreakGlassState.Expired,
        TicketId = declare.TicketId,
        Reason = declare.Reason,
        Hours = 0,
        RequestedBy = declare.Actor.Subject,
        RequestedAt = declare.Now,
        ConfirmedAt = declare.Now,
        ExpiresAt = declare.Now,
        ReviewDueAt = declare.Now + ReviewPeriod,
        SessionId = declare.Session,
        NotAsked = declare.SkippedApprovers,
    };

    /// <summary>Creates an active item. Open reviews do not prevent it, because no auditor can sign in during an outage.</summary>
    private static BreakGlassItem CreateLoginItem(BreakGlassCommand.IssueLogin login) => new()
    {
        BreakGlassId = login.Id,
        TenantId = login.Person.Tenant,
        IsLogin = true,
        State = BreakGlassState.Active,
        TicketId = "emergency-login",
        Reason = login.Reason,
        Hours = login.Hours,
        RequestedBy = login.Person.Subject,
        RequestedAt = login.Now,
        ConfirmedAt = login.Now,
        ExpiresAt = login.Now + TimeSpan.FromHours(login.Hours),
        ReviewDueAt = login.Now + ReviewPeriod,
    };

    private static BreakGlassDecision HandleConfirm(
        ImmutableDictionary<string, BreakGlassItem> items,
        BreakGlassItem item,
        BreakGlassCommand.Confirm confirm
    )
    {
        if (item.IsLogin) return CreateRefusal(ApiError.AlreadyConfirmed, "An emergency login needs no confirmation.");
        switch (item.State)
        {
            // The same admin is retrying after a lost response.
            case BreakGlassState.Active when confirm.Actor.Subject == item.ConfirmedBy:
                return new(item, null);
            case BreakGlassState.Active:
                return CreateRefusal(ApiError.AlreadyConfirmed, $"{item.ConfirmedBy} has already confirmed this break-glass request.");
            case BreakGlassState.Expired when item.DeclinedBy is not null:
                return CreateRefusal(ApiError.BreakGlassOver, $"{item.DeclinedBy} has declined this break-glass request. Create a new one.");
            case BreakGlassState.Expired or BreakGlassState.Reviewed:
                return CreateRefusal(ApiError.BreakGlassOver, "This break-glass request has expired. Create a new one.");
        }

        if (IsSamePerson(confirm.Actor, item.RequestedBy, item.RequestedByOwner))
            return CreateRefusal(ApiError.SelfConfirm, "You cannot confirm your own break-glass request. Ask another admin.");
        if (RefuseIfReviewPending(items, confirm) is { } refusal)
            return refusal;
        var active = item with
        {
            State = BreakGlassState.Active,
            ConfirmedBy = confirm.Actor.Subject,
            ConfirmedByOwner = confirm.Actor.Owner,
            ConfirmedAt = confirm.Now,
            ExpiresAt = confirm.Now + TimeSpan.FromHours(item.Hours),
            ReviewDueAt = confirm.Now + ReviewPeriod,
        };
        return new(active, BreakGlassChange.Activated);
    }

    private static BreakGlassDecision HandleDecline(BreakGlassItem item, BreakGlassCommand.Decline decline)
    {
        if (item.ConfirmedAt is not null)
            return CreateRefusal(ApiError.AlreadyConfirmed, "This break-glass request was already confirmed. An auditor's review ends it.");
        if (item.State != BreakGlassState.Requested) return new(item, null);
        var declined = item with { State = BreakGlassState.Expired, ExpiresAt = decline.Now, DeclinedBy = decline.Actor.Subject };
        return new(declined, BreakGlassChange.Declined);
    }

    private static BreakGlassDecision HandleReview(BreakGlassItem item, BreakGlassCommand.Review review)
    {
        if (item.State == BreakGlassState.Reviewed && (item.ReviewedBy, item.Notes) == (review.Actor.Subject, review.Notes)) return new(item, null);
        if (item.State == BreakGlassState.Reviewed)
            return CreateRefusal(ApiError.AlreadyReviewed, $"{item.ReviewedBy} has already reviewed this break-glass request.");
        if (!item.IsAwaitingReview)
            return CreateRefusal(ApiError.NothingToReview, "This break-glass request was never active, so there is nothing to review.");
        if (IsSamePerson(review.Actor, item.RequestedBy, item.RequestedByOwner)
            || (item.ConfirmedBy is { } confirmedBy && IsSamePerson(review.Actor, confirmedBy, item.ConfirmedByOwner)))
            return CreateRefusal(ApiError.SelfReview, "You cannot review your own break-glass request.");
        var reviewed = item with
        {
            State = BreakGlassState.Reviewed,
            // Reviewing an active break-glass request ends it early.
            ExpiresAt = item.ExpiresAt < review.Now ? item.ExpiresAt : review.Now,
            ReviewedBy = review.Actor.Subject,
            ReviewedAt = review.Now,
            Notes = review.Notes,
        };
        return new(reviewed, BreakGlassChange.Reviewed);
    }

    private static BreakGlassDecision HandleTick(BreakGlassItem item, DateTimeOffset now)
    {
        if (GetNextDeadline(item) is not { } deadline || deadline > now)
            return new(item, null);
        return item.State == BreakGlassState.Expired
            ? new(item with { ReviewOverdue = true }, BreakGlassChange.ReviewOverdue)
            : new(item with { State = BreakGlassState.Expired }, BreakGlassChange.Expired);
    }

    private static BreakGlassDecision? RefuseIfReviewPending(ImmutableDictionary<string, BreakGlassItem> items, BreakGlassCommand command) =>
        items.Values.Where(i => i.SessionId is null && !i.IsLogin && i.ExpireIfDue(command.Now).IsAwaitingReview && command.HasReviewer(i))
            .MinBy(i => i.BreakGlassId, StringComparer.Ordinal) is { } unreviewed
            ? new(
                null,
                null,
                Refusal
                    .Create(
                        ApiError.ReviewOpen,
                        $"Break-glass request {unreviewed.BreakGlassId} for {unreviewed.TicketId} has not been reviewed. An auditor must review it first.")
                    .WithExtra("break_glass_id", unreviewed.BreakGlassId)
            )
            : null;

    private static bool IsSamePerson(Actor actor, string subject, string? owner) =>
        actor.Subject == subject || actor.Person == (owner ?? subject) || actor.Person == subject;

    private static BreakGlassDecision CreateRefusal(ApiError code, string detail) => new(null, null, Refusal.Create(code, detail));
}
