using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The body of a command on a run.</summary>
internal abstract record SessionCommandRequest : IApiRequest
{
    protected const int MaxReasonLength = 2000;
    protected const int MaxNameLength = 200;

    public abstract SessionCommand ToCommand(Actor actor);
}

internal abstract record ReasonedCommandRequest : SessionCommandRequest
{
    [Required, Masked(MaxReasonLength), Description("The reason")]
    public string Reason { get; init; } = "";
}

internal sealed record ApproveRequest : SessionCommandRequest
{
    [Required, Range(int.MinValue, int.MaxValue), Description("The step number. If the approval covers several steps, specify any one of them")]
    public int StepNumber { get; init; }

    [Required, Description("Set to true to approve or false to reject")]
    public bool Approved { get; init; }

    [Masked(MaxReasonLength), Description("A comment")]
    public string? Notes { get; init; }

    [Name(MaxNameLength), Description("The role to use for your approval or rejection. You must have this role")]
    public string? ApproverRole { get; init; }

    [Name(MaxNameLength), Description("The ID of the approval task that you reviewed")]
    public string? ApprovalId { get; init; }

    [Name(MaxNameLength), Description("The digest (hash) of the steps that you reviewed, as shown in the approval")]
    public string? Digest { get; init; }

    [Description("Approves the request's 'grant_extension', by default for one hour")]
    public bool ExtendGrant { get; init; }

    [Range(1, GrantedRuns.MaxSeconds)]
    [Description("Approves the request's 'grant_scope' for this period. Without it, later reads are not approved, and future runs get the requested period")]
    public int? GrantSeconds { get; init; }

    public override SessionCommand ToCommand(Actor actor) => new DecideStep
    {
        Actor = actor,
        StepNumber = StepNumber,
        Approved = Approved,
        Notes = Notes,
        ApproverRole = ApproverRole,
        ApprovalId = ApprovalId is null ? null : new ApprovalId(ApprovalId),
        Digest = Digest,
        ExtendsGrant = ExtendGrant,
        GrantSeconds = GrantSeconds,
    };
}

internal sealed record DirectiveRequest : ReasonedCommandRequest
{
    [Required, Description("The action to take")]
    public DirectiveKind Directive { get; init; }

    [Description("If true, 'resume' fails instead of skipping a rejected step (default: false)")]
    public bool FailIfRejected { get; init; }

    public override SessionCommand ToCommand(Actor actor) => new GiveDirective(Directive, Reason) { Actor = actor, FailIfRejected = FailIfRejected };
}

internal sealed record AnswerRequest : SessionCommandRequest, IValidatableObject
{
    [Required, Range(int.MinValue, int.MaxValue), Description("The number of the manual step")]
    public int StepNumber { get; init; }

    [Range(1, int.MaxValue)]
    [Description("The ID of the question being answered (the run's 'question_id'). The answer is rejected if a different question is open")]
    public int? QuestionId { get; init; }

    [MaxLength(100), Description("One of the allowed answers. Optional if the step allows only one answer")]
    public string? Answer { get; init; }

    [Description("Values for the fields that the step asks for, keyed by name")]
    public Dictionary<string, JsonElement> Values { get; init; } = [];

    [Masked(MaxReasonLength), Description("The reason why the step could not be completed")]
    public string? CouldNot { get; init; }

    [Masked(MaxReasonLength), Description("An optional comment")]
    public string? Notes { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        foreach (var (name, value) in Values)
        {
            if (value.ValueKind is JsonValueKind.Null or JsonValueKind.Array or JsonValueKind.Object)
                errors.Fail("values." + name, "must be a string, number or boolean");
        }

        return errors;
    }

    public override SessionCommand ToCommand(Actor actor) => new AnswerStep
    {
        Actor = actor,
        StepNumber = StepNumber,
        QuestionId = QuestionId,
        Answer = Answer,
        Values = Values.ToImmutableSortedDictionary(entry => entry.Key, entry => ToText(entry.Value), StringComparer.Ordinal),
        CouldNot = CouldNot,
        Notes = Notes,
    };

    private static string ToText(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
}

internal sealed record PauseRequest : ReasonedCommandRequest
{
    [Description("When to pause: 'step' waits for the current step to finish on the hosts where it is running, 'host' waits for those hosts "
        + "to finish all their steps, and 'now' pauses immediately")]
    public PauseAt When { get; init; } = PauseAt.Step;

    public override SessionCommand ToCommand(Actor actor) => new PauseSession(Reason) { Actor = actor, When = When };
}

internal sealed record CancelRequest : ReasonedCommandRequest
{
    [Description("Refuse with 'not_awaiting_approval' if the run has started a change")]
    public bool OnlyBeforeChanges { get; init; }

    public override SessionCommand ToCommand(Actor actor) => new CancelSession(Reason) { Actor = actor, OnlyBeforeChanges = OnlyBeforeChanges };
}

internal sealed record RollbackRequest : ReasonedCommandRequest
{
    [Range(int.MinValue, int.MaxValue), Description("Roll back only this step")]
    public int? StepNumber { get; init; }

    [Name(MaxNameLength)]
    [Description("The 'conflict_id' of the paused run's rollback directive. The rollback then overwrites the changes that its output showed")]
    public string? RestoreAnyway { get; init; }

    public override SessionCommand ToCommand(Actor actor) =>
        new RollBackSession(StepNumber, Reason) { Actor = actor, AcceptedConflictId = RestoreAnyway };
}

internal sealed record TakeoverRequest : ReasonedCommandRequest
{
    [Description("Confirms that the paused run's command has ended. Required if its outcome is unknown")]
    public bool ConfirmEnded { get; init; }

    public override SessionCommand ToCommand(Actor actor) => new TakeOverLocks(Reason, ConfirmEnded) { Actor = actor };
}
