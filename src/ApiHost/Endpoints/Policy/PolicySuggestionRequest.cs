using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

internal sealed record PolicySuggestionRequest : IApiRequest
{
    private const int MaxNameLength = 256;

    [Range(1, int.MaxValue), Description("The investigation whose profile and cluster apply to the command")]
    public int? InvestigationId { get; init; }

    [Description("The environment profile. Required unless environment or investigation_id is set")]
    public EnvironmentProfile? EnvironmentProfile { get; init; }

    [Description("The environment. Optional if only one is possible")]
    public TargetEnvironment? Environment { get; init; }

    [Name(RunFields.MaxIdLength), Description("The ID of a saved runbook. Required unless draft or command is set")]
    public string? RunbookId { get; init; }

    [MaxLength(RunbookProposal.MaxSourceLength), Description("The source of an unsaved runbook, or any Markdown page")]
    public string? Draft { get; init; }

    [MaxLength(RunFields.MaxInputs), Description("Runbook input values, keyed by name")]
    public Dictionary<string, JsonElement>? Inputs { get; init; }

    [MaxLength(AdHocCommand.MaxTextLength), Description("An ad hoc command")]
    public string? Command { get; init; }

    [NameList(100, MaxNameLength), Description("The hosts that the command or page runs on")]
    public ImmutableArray<string> Hosts { get; init; } = [];

    [Name(MaxNameLength), Description("The Kubernetes cluster that the command or page uses")]
    public string? Cluster { get; init; }

    [Name(MaxNameLength), Description("The command's default Kubernetes namespace")]
    public string? Namespace { get; init; }

    [Name(MaxNameLength), Description("The user that the command or page runs as")]
    public string? Become { get; init; }

    [MaxLength(AdHocCommand.MaxTextLength), Description("The command's rollback, which must also be allowed")]
    public string? Rollback { get; init; }

    [NameList(200, MaxNameLength), Description("Prefixes of the commands to treat as read-only, such as 'ceph status'")]
    public ImmutableArray<string> ReadOnly { get; init; } = [];

    [Name(MaxNameLength), Description("The ID of the investigation's notebook block that the command is for")]
    public string? Block { get; init; }

    /// <summary>Reports a missing or conflicting environment. An invalid profile is null here, and has already been reported.</summary>
    public void CheckEnvironment(FieldErrors errors)
    {
        RunFields.CheckEnvironment(Environment, EnvironmentProfile, errors);
        var hasEnvironment = EnvironmentProfile is not null || Environment is not null || InvestigationId is not null;
        if (!hasEnvironment && !errors.Contains("environment_profile")) errors.Fail("environment_profile", "is required");
    }

    /// <summary>Reports the combinations of valid fields that name no subject, or several.</summary>
    public void CheckSubject(FieldErrors errors)
    {
        if (new[] { RunbookId, Draft, Command }.Count(subject => !string.IsNullOrEmpty(subject)) != 1)
            errors.Fail("runbook_id", "specify exactly one of runbook_id, draft and command");
        else if (InvestigationId is not null && string.IsNullOrEmpty(Command))
            errors.Fail("investigation_id", "requires 'command'");
        else if (Block is not null && InvestigationId is null)
            errors.Fail("block", "requires 'investigation_id'");
    }

    public PolicySuggestionSubject ToSubject(Actor actor) => new(ToPlanRequest(actor), ToCommand(), InvestigationId, Block, ReadOnly);

    private PlanRequest ToPlanRequest(Actor actor) => new()
    {
        Actor = actor,
        TicketId = "POLICY-SUGGEST",
        RunbookId = RunbookIds.Normalize(RunbookId),
        Draft = Draft,
        EnvironmentProfile = EnvironmentProfile ?? default,
        DerivesProfile = EnvironmentProfile is null && InvestigationId is null,
        Environment = Environment,
        InputsJson = RunFields.ToInputsJson(Inputs),
    };

    private AdHocCommand ToCommand() =>
        new(Command ?? "") { Hosts = Hosts, Cluster = Cluster, Namespace = Namespace, Become = Become, Rollback = Rollback };
}
