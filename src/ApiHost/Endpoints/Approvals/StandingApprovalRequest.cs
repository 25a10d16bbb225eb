using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

[SchemaName("GrantRequest")]
internal sealed record StandingApprovalRequest : IApiRequest, IValidatableObject
{
    private const int MaxNameLength = RunFields.MaxIdLength;

    [Name(MaxNameLength), Description("The schedule that starts the runs")]
    public string? Schedule { get; init; }

    [Name(MaxNameLength), Description("The hook that starts the runs")]
    public string? Hook { get; init; }

    [Name(MaxNameLength), Description("The account that starts the runs")]
    public string? Account { get; init; }

    [Name(MaxNameLength), Description("The group that starts the runs")]
    public string? Group { get; init; }

    [Name(MaxNameLength), Description("The ticket of the request (default: a generated one)")]
    public string? TicketId { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The reason for the request (shown to approvers)")]
    public string? Reason { get; init; }

    [Name(MaxNameLength), Description("The runbook that the account or group runs")]
    public string? RunbookId { get; init; }

    [Description("The environment. Optional if only one is possible")]
    public TargetEnvironment? Environment { get; init; }

    [MaxLength(RunFields.MaxInputs), Description("Runbook input values, keyed by name")]
    public Dictionary<string, JsonElement> Inputs { get; init; } = [];

    [Name(MaxNameLength), Description("The webhook's rule, if it has several")]
    public string? Rule { get; init; }

    [MaxLength(RunFields.MaxInputs), Description("A list of allowed values for each input that varies")]
    public Dictionary<string, JsonElement> AllowedInputs { get; init; } = [];

    [Range(1, int.MaxValue), Description("The lifetime, counted from the approval. Required, and at most 90 days")]
    public int? Seconds { get; init; }

    [Range(1, GrantedRuns.MaxRunsPerPeriod), Description("The most runs per period (default: 3, or what the schedule needs)")]
    public int? MaxRuns { get; init; }

    [Range(60, GrantedRuns.MaxSeconds), Description("The period of the rate limit (default: 3600)")]
    public int? PerSeconds { get; init; }

    [IdempotencyKey]
    public string? IdempotencyKey { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        RunFields.CheckTicket(TicketId, errors);
        var holders = ListHolders();
        var kind = holders.FirstOrDefault().Kind;
        var definesRun = RunbookId is not null || Environment is not null || Inputs.Count > 0;
        if (holders.Count != 1) errors.Fail("schedule", "exactly one of schedule, hook, account and group is required");
        if (kind is "account" or "group" && RunbookId is null) errors.Fail("runbook_id", "is required for an account or group");
        if (kind is "schedule" or "hook" && definesRun) errors.Fail(kind, "defines its own runbook, environment and inputs");
        if (kind is not "hook" && Rule is not null) errors.Fail("rule", "needs a hook");
        if (AllowedInputs.Values.Any(values => values.ValueKind != JsonValueKind.Array))
            errors.Fail("allowed_inputs", $"must have a list of values for each of at most {RunFields.MaxInputs} inputs");
        else if (kind is "schedule" && AllowedInputs.Count > 0)
            errors.Fail("allowed_inputs", "cannot be used with a schedule");
        return errors;
    }

    public GrantRequest ToGrantRequest(Actor actor)
    {
        var run = new ExecutionRequest
        {
            TicketId = TicketId,
            RunbookId = RunbookId,
            Environment = Environment,
            InferEnvironment = true,
            Inputs = Inputs,
            Reason = Reason,
        };
        var (kind, name) = ListHolders().Single();
        return new(run.ToPlanRequest(actor), $"{kind}:{name}")
        {
            Rule = Rule,
            AllowedInputs = AllowedInputs.ToDictionary(input => input.Key, input => ToJsonTexts(input.Value), StringComparer.Ordinal),
            Seconds = Seconds,
            MaxRuns = MaxRuns,
            PerSeconds = PerSeconds,
        };
    }

    private static ImmutableArray<string> ToJsonTexts(JsonElement list) => [.. list.EnumerateArray().Select(value => value.GetRawText())];

    private List<(string Kind, string? Name)> ListHolders()
    {
        List<(string Kind, string? Name)> holders = [("schedule", Schedule), ("hook", Hook), ("account", Account), ("group", Group)];
        return holders.FindAll(holder => holder.Name is not null);
    }
}
