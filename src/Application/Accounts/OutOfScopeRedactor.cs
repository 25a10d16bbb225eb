using Cavra.Actors.Approvals;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Accounts;

/// <summary>
/// Redacts list entries that are outside a service account's environments. The result keeps identity and state but omits commands, output
/// and free text. Fields are copied from an allow-list, so a new field is hidden by default.
/// </summary>
public static class OutOfScopeRedactor
{
    /// <summary>Placeholder for redacted text in fields that clients expect to have a value.</summary>
    public const string HiddenPlaceholder = "(hidden)";

    public static SessionView RedactSession(SessionView session) => new()
    {
        SessionId = session.SessionId,
        TenantId = session.TenantId,
        TicketId = session.TicketId,
        RunbookId = session.RunbookId,
        RunbookVersion = session.RunbookVersion,
        RunbookDigest = session.RunbookDigest,
        RunbookOrigin = session.RunbookOrigin,
        Title = HiddenPlaceholder,
        State = session.State,
        Reason = session.Reason,
        ValidationMode = session.ValidationMode,
        Environment = session.Environment,
        EnvironmentProfile = session.EnvironmentProfile,
        SandboxProfile = session.SandboxProfile,
        TransportChannel = session.TransportChannel,
        WorkerId = session.WorkerId,
        CurrentStep = session.CurrentStep,
        LastEventSeq = session.LastEventSeq,
        AssignmentRetryCount = session.AssignmentRetryCount,
        RequestedBy = session.RequestedBy,
        CreatedAt = session.CreatedAt,
        StartedAt = session.StartedAt,
        CompletedAt = session.CompletedAt,
        Steps = [],
        BreakGlass = session.BreakGlass,
        Origin = RedactOrigin(session.Origin),
        ParentId = session.ParentId,
        Progress = session.Progress,
        StoppedBy = session.StoppedBy,
    };

    public static ApprovalItem RedactApproval(ApprovalItem approval) => new()
    {
        ApprovalId = approval.ApprovalId,
        SessionId = approval.SessionId,
        TicketId = approval.TicketId,
        RunbookId = approval.RunbookId,
        Title = HiddenPlaceholder,
        StepNumbers = approval.StepNumbers,
        Commands = [],
        State = approval.State,
        Digest = approval.Digest,
        Quorum = approval.Quorum,
        Votes = [.. approval.Votes.Select(vote => vote with { Notes = null })],
        BlastRadius = approval.BlastRadius,
        Environment = approval.Environment,
        RequestedBy = approval.RequestedBy,
        RequestedByOwner = approval.RequestedByOwner,
        RequestedAt = approval.RequestedAt,
        ExpiresAt = approval.ExpiresAt,
        EscalatedFrom = approval.EscalatedFrom,
        Successor = approval.Successor,
        FailureEffect = approval.FailureEffect,
        HostOrder = approval.HostOrder,
        TimeLimit = approval.TimeLimit,
        Origin = RedactOrigin(approval.Origin),
    };

    /// <summary>
    /// Redacts a step in a host's history. The step name is hidden because, for an ad hoc command, the name is the command itself.
    /// </summary>
    public static HostStep RedactHostStep(HostStep step) => new()
    {
        SessionId = step.SessionId,
        TicketId = step.TicketId,
        RunbookId = step.RunbookId,
        RequestedBy = step.RequestedBy,
        Environment = step.Environment,
        StepNumber = step.StepNumber,
        StepName = HiddenPlaceholder,
        IsGenerated = step.IsGenerated,
        Attempt = step.Attempt,
        At = step.At,
        State = step.State,
        Outcome = step.Outcome,
        Reason = step.Reason,
        ExitCode = step.ExitCode,
        ExecutionMs = step.ExecutionMs,
    };

    private static SessionOrigin? RedactOrigin(SessionOrigin? origin) => origin is null ? null : new(origin.Source, origin.Name);
}
