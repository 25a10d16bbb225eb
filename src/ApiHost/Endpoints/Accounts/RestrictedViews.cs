using Cavra.Actors.Approvals;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Redacts list entries that are outside a service account's environments. The result keeps identity and state but omits commands, output
/// and free text. Fields are copied from an allow-list, so a new field is hidden by default.
/// </summary>
internal static class RestrictedViews
{
    /// <summary>Placeholder for redacted text in fields that clients expect to have a value.</summary>
    public const string Hidden = "(hidden)";

    public static SessionView Of(SessionView run) => new()
    {
        SessionId = run.SessionId,
        TenantId = run.TenantId,
        TicketId = run.TicketId,
        RunbookId = run.RunbookId,
        RunbookVersion = run.RunbookVersion,
        RunbookDigest = run.RunbookDigest,
        RunbookOrigin = run.RunbookOrigin,
        Title = Hidden,
        State = run.State,
        Reason = run.Reason,
        ValidationMode = run.ValidationMode,
        Environment = run.Environment,
        EnvironmentProfile = run.EnvironmentProfile,
        SandboxProfile = run.SandboxProfile,
        TransportChannel = run.TransportChannel,
        WorkerId = run.WorkerId,
        CurrentStep = run.CurrentStep,
        LastEventSeq = run.LastEventSeq,
        AssignmentRetryCount = run.AssignmentRetryCount,
        RequestedBy = run.RequestedBy,
        CreatedAt = run.CreatedAt,
        StartedAt = run.StartedAt,
        CompletedAt = run.CompletedAt,
        Steps = [],
        BreakGlass = run.BreakGlass,
        Origin = Of(run.Origin),
        ParentId = run.ParentId,
        Progress = run.Progress,
        StoppedBy = run.StoppedBy,
    };

    public static ApprovalItem Of(ApprovalItem approval) => new()
    {
        ApprovalId = approval.ApprovalId,
        SessionId = approval.SessionId,
        TicketId = approval.TicketId,
        RunbookId = approval.RunbookId,
        Title = Hidden,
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
        Origin = Of(approval.Origin),
    };

    /// <summary>
    /// Redacts a step in a host's history. The step name is hidden because, for an ad hoc command, the name is the command itself.
    /// </summary>
    public static HostStep Of(HostStep step) => new()
    {
        SessionId = step.SessionId,
        TicketId = step.TicketId,
        RunbookId = step.RunbookId,
        RequestedBy = step.RequestedBy,
        Environment = step.Environment,
        StepNumber = step.StepNumber,
        StepName = Hidden,
        Attempt = step.Attempt,
        At = step.At,
        State = step.State,
        Outcome = step.Outcome,
        Reason = step.Reason,
        ExitCode = step.ExitCode,
        ExecutionMs = step.ExecutionMs,
    };

    private static SessionOrigin? Of(SessionOrigin? origin) => origin is null ? null : new(origin.Source, origin.Name);
}
