using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Journal;

/// <summary>What connectors may be told.</summary>
public static class NoticeTypes
{
    /// <summary>People are asked.</summary>
    public const string ApprovalRequested = EventTypes.ApprovalRequested;

    /// <summary>Its SLA is near its end.</summary>
    public const string ApprovalReminder = "approval.reminder";

    /// <summary>Its SLA was breached; the successor can still be decided.</summary>
    public const string ApprovalExpired = EventTypes.ApprovalExpired;

    /// <summary>A manual step asks people.</summary>
    public const string QuestionAsked = "question.asked";

    /// <summary>It still does.</summary>
    public const string QuestionReminder = "question.reminder";

    /// <summary>A session ended badly.</summary>
    public const string SessionFailed = EventTypes.SessionFailed;

    /// <summary>A session ended well.</summary>
    public const string SessionCompleted = EventTypes.SessionCompleted;

    /// <summary>Somebody cancelled a session: what was open about it is closed.</summary>
    public const string SessionCancelled = EventTypes.SessionCancelled;

    /// <summary>A session's worker is out of reach.</summary>
    public const string WorkerLost = EventTypes.WorkerLost;

    /// <summary>An admin asks to break the glass.</summary>
    public const string BreakGlassRequested = "break_glass.requested";

    /// <summary>Another admin confirmed it: it is in force.</summary>
    public const string BreakGlassActivated = "break_glass.activated";

    /// <summary>It is over; its review is due.</summary>
    public const string BreakGlassExpired = "break_glass.expired";

    /// <summary>The review is overdue.</summary>
    public const string BreakGlassReviewDue = "break_glass.review_due";

    /// <summary>A person on call makes a change alone.</summary>
    public const string EmergencyDeclared = "emergency.declared";

    /// <summary>Several starts of a schedule in a row were refused.</summary>
    public const string ScheduleRefused = "schedule.refused";

    /// <summary>A schedule paused itself: its owner may start nothing any more.</summary>
    public const string SchedulePaused = "schedule.paused";

    /// <summary>A commit of a followed repository was refused: its runbooks are not in force.</summary>
    public const string SourceRefused = "source.refused";

    /// <summary>All of them; a connector that names none gets all.</summary>
    public static readonly ImmutableArray<string> All =
    [
        ApprovalRequested, ApprovalReminder, ApprovalExpired, SessionFailed, SessionCompleted, SessionCancelled, WorkerLost,
        BreakGlassRequested, BreakGlassActivated, BreakGlassExpired, BreakGlassReviewDue, EmergencyDeclared, ScheduleRefused, SchedulePaused,
        SourceRefused, QuestionAsked, QuestionReminder,
    ];
}
