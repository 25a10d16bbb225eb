using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

internal sealed record UndoRequest : IApiRequest, IValidatableObject
{
    [Name(RunFields.MaxIdLength), Description("The ticket of the new run (default: the finished run's ticket)")]
    public string? TicketId { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The reason for undoing the run (shown to approvers)")]
    public string? Reason { get; init; }

    [IdempotencyKey]
    public string? IdempotencyKey { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        RunFields.CheckTicket(TicketId, errors);
        return errors;
    }
}

/// <summary>Selects the changes of a ticket or of several runs.</summary>
internal record UndoPreviewRequest : IApiRequest, IValidatableObject
{
    private const int MaxRuns = UndoHistoryReader.MaxRuns;
    private const int MaxSelectionIdLength = 40;

    [Name(RunFields.MaxIdLength), Description("The ticket whose changes to undo. Required without session_ids")]
    public string? TicketId { get; init; }

    [MaxLength(MaxRuns)]
    [Description("The runs to undo (default: all runs of the ticket). With ticket_id, also their changes that precede an irreversible one")]
    public long[]? SessionIds { get; init; }

    [NameList(MaxRuns, MaxSelectionIdLength)]
    [Description("Undoes what the preview selects, and also these changes. Even an empty list includes the edits before an unknown program")]
    public string[]? AlsoUndo { get; init; }

    [NameList(MaxRuns, MaxSelectionIdLength)]
    [Description("Undoes what the preview selects, except these changes. Earlier changes that they may depend on stay too, unless also_undo has them")]
    public string[]? LeaveOut { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        const string SelectionMessage = "must have values of selection_id, such as 12/1";
        var errors = new FieldErrors();
        // An empty list must not select the whole ticket.
        if (SessionIds is [] || SessionIds?.Min() < 1) errors.Fail("session_ids", $"must have 1 to {MaxRuns} run IDs");
        if (AlsoUndo?.All(IsSelectionId) == false) errors.Fail("also_undo", SelectionMessage);
        if (LeaveOut?.All(IsSelectionId) == false) errors.Fail("leave_out", SelectionMessage);
        return errors;
    }

    public UndoJob ToJob()
    {
        ImmutableArray<SessionId> runs = [.. (SessionIds ?? []).Distinct().Select(id => new SessionId(id))];
        var selected = AlsoUndo?.ToHashSet(StringComparer.Ordinal);
        if (LeaveOut is null) return new(TicketId, runs, selected);
        var leftOut = LeaveOut.ToHashSet(StringComparer.Ordinal);
        return new(TicketId, runs, [.. (selected ?? []).Except(leftOut, StringComparer.Ordinal)]) { LeftOutIds = leftOut };
    }

    private static bool IsSelectionId(string text) =>
        text.Split('/') is [[_, ..] run, [_, ..] line, .. [] or ["created"]] && (run + line).All(char.IsAsciiDigit);
}

internal sealed record JobUndoRequest : UndoPreviewRequest
{
    [Masked(SessionOrigin.MaxReasonLength), Description("The reason for undoing the changes (shown to approvers)")]
    public string? Reason { get; init; }

    [IdempotencyKey]
    public string? IdempotencyKey { get; init; }
}
