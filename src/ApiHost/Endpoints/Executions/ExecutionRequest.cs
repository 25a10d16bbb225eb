using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The request that starts a run.</summary>
internal record ExecutionRequest : IApiRequest, IValidatableObject
{
    public const string Example =
        """{"ticket_id":"INC-9081","runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","inputs":{"path":"/var/log"}}""";

    [Description("The environment profile (default: selected from the environment)")]
    public EnvironmentProfile? EnvironmentProfile { get; init; }

    [Name(RunFields.MaxIdLength), Description("The ticket ID. If you omit it, Cavra generates one for a read, in dev, or if the policy allows it")]
    public string? TicketId { get; init; }

    [Name(RunFields.MaxIdLength), Description("The runbook ID (default: the runbook that matches the ticket)")]
    public string? RunbookId { get; init; }

    [Description("Without an environment, use the only one that has the runbook's hosts and clusters")]
    public bool InferEnvironment { get; init; }

    [Description("The environment. Optional if only one is possible")]
    public TargetEnvironment? Environment { get; init; }

    [Description("The approval mode, which determines the steps that require approval (default: set by policy)")]
    public ValidationMode? ValidationMode { get; init; }

    [Description("Request a single approval for all steps whose commands are known before the run starts")]
    public bool ApproveOnce { get; init; }

    [Masked(SessionOrigin.MaxReasonLength)]
    [Description("The on-call engineer's reason for making an emergency change without approval. The change is reviewed afterward")]
    public string? Emergency { get; init; }

    [MaxLength(RunFields.MaxInputs), Description("Runbook input values, keyed by name")]
    public Dictionary<string, JsonElement>? Inputs { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The reason for the run (shown to approvers)")]
    public string? Reason { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The expected benefit of the run (shown to approvers)")]
    public string? ExpectedOutcome { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The security impact of the run (shown to approvers)")]
    public string? SecurityEffect { get; init; }

    [Description("When to start, within 30 days. Approval is requested now")]
    public DateTimeOffset? StartAt { get; init; }

    [Description("The latest start, up to a day after start_at (default: one hour after it)")]
    public DateTimeOffset? StartBy { get; init; }

    [IdempotencyKey]
    public string? IdempotencyKey { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        RunFields.CheckTicket(TicketId, errors);
        RunFields.CheckEnvironment(Environment, EnvironmentProfile, errors);
        var window = RunFields.ToWindow(StartAt, StartBy, errors);
        if (window is not null && Emergency is not null) errors.Fail("start_at", "cannot be combined with 'emergency'");
        if (TicketId is null && !HasRunbook()) errors.Fail("ticket_id", "is required unless 'runbook_id' is set");
        return errors;
    }

    public PlanRequest ToPlanRequest(Actor actor)
    {
        var request = new PlanRequest
        {
            Actor = actor,
            TicketId = TicketId ?? GeneratedTicket.ForRun(Guid.NewGuid()),
            IsTicketGenerated = TicketId is null,
            RunbookId = RunbookIds.Normalize(RunbookId),
            EnvironmentProfile = EnvironmentProfile ?? default,
            DerivesProfile = EnvironmentProfile is null,
            Environment = Environment,
            // Inference is opt-in, because a client may rely on the refusal of a request that names no environment.
            InferAmong = InferEnvironment ? RunFields.AllEnvironments : default,
            ValidationMode = ValidationMode,
            ApproveOnce = ApproveOnce,
            Emergency = Emergency,
            InputsJson = RunFields.ToInputsJson(Inputs),
            Origin = CreateSessionHandler.CreateOrigin(actor, Reason ?? Emergency, ExpectedOutcome, SecurityEffect),
        };
        if (RunFields.ToWindow(StartAt, StartBy) is not { } window) return request;

        // A run that starts later asks once by default, because no approver may be present for a second request.
        var origin = request.Origin ?? new(actor.Source, actor.Subject);
        return request with { Origin = origin with { Window = window }, ApproveOnce = ApproveOnce || ValidationMode is null };
    }

    protected virtual bool HasRunbook() => RunbookId is not null;
}

/// <summary>The request that previews a run. Its idempotency key is ignored, because a preview changes nothing.</summary>
internal sealed record PreviewRequest : ExecutionRequest
{
    [MaxLength(RunbookProposal.MaxSourceLength), Description("The source of an unsaved runbook to preview instead of a saved one")]
    public string? Draft { get; init; }

    protected override bool HasRunbook() => Draft is not null || base.HasRunbook();
}
