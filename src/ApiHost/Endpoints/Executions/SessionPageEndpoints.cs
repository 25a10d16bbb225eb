using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Lists a run's steps and hosts one page at a time.</summary>
internal sealed class SessionPageEndpoints(SessionSnapshotReader snapshots, RequestSessionResolver sessions)
{
    public void Map(IEndpointRouteBuilder executions)
    {
        var group = executions.MapGroup("/{id}").ProducesErrors(ApiError.NoSuchEvent, ApiError.SessionArchived);
        group.MapGet("/steps", ListStepsAsync).WithSummary("List a run's steps. Each step lists at most 20 of its hosts");
        group.MapGet("/hosts", ListHostsAsync).WithSummary("List a run's hosts with the progress of each");
        group.MapGet("/steps/{step}/hosts", ListStepHostsAsync).WithSummary("List a step's results by host").ProducesErrors(ApiError.NoSuchStep);
    }

    private Task<ApiResult<StepPage>> ListStepsAsync(Query<StepListQuery> query, HttpContext context) =>
        sessions.FindAsync(context, query.Value.At, run => snapshots.ListStepsAsync(run, query.Value.ToPage(), context.RequestAborted));

    private Task<ApiResult<RunHostPage>> ListHostsAsync(Query<RunHostListQuery> query, HttpContext context) =>
        sessions.FindAsync(context, query.Value.At, run => snapshots.ListHostsAsync(run, query.Value.ToPage(), context.RequestAborted));

    private async Task<ApiResult<StepHostPage>> ListStepHostsAsync(Query<RunHostListQuery> query, HttpContext context)
    {
        var found = await sessions.FindStepAsync(context, query.Value.At);
        if (found.Body is not { } step) return found.Refusal!;
        return await sessions.FindAsync(
            context, query.Value.At, run => snapshots.ListStepHostsAsync(run, step.StepNumber, query.Value.ToPage(), context.RequestAborted));
    }
}

/// <summary>A page of a run. Its cursor is the position of the first item.</summary>
internal abstract record RunPartQuery : PageQuery, IValidatableObject
{
    [Range(0, long.MaxValue), Description("Return the list as it was at the time of the event with this ID")]
    public long? At { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (ParseCursor() is null) errors.Fail("cursor", "is not a valid cursor for this list");
        return errors;
    }

    protected int? ParseCursor() => int.TryParse(Cursor ?? "1", NumberStyles.None, CultureInfo.InvariantCulture, out var position) ? position : null;
}

internal sealed record StepListQuery : RunPartQuery
{
    [Description("Filter by state. The value failed also matches steps that failed and were rolled back")]
    public StepState? State { get; init; }

    [Description("Include only steps that apply to the host with this name")]
    public string? Host { get; init; }

    [Description("Search the step names and host names for this text")]
    public string? Text { get; init; }

    [Range(1, SessionPlan.MaxSteps), Description("Start at the step with this number")]
    public int From { get; init; } = 1;

    public RunPageQuery ToPage() => new() { From = Math.Max(ParseCursor()!.Value, From), Limit = Limit, State = State, Host = Host, Text = Text };
}

internal sealed record RunHostListQuery : RunPartQuery
{
    [AllowedValues("pending", "running", "succeeded", "failed", "rolled_back")]
    [Description("Filter by state. A host that failed and was rolled back is listed as failed")]
    public string? State { get; init; }

    [Description("Return only the host with this name")]
    public string? Host { get; init; }

    [Description("Search the host names and failure details for this text")]
    public string? Text { get; init; }

    public RunPageQuery ToPage() => new()
    {
        From = ParseCursor()!.Value,
        Limit = Limit,
        State = WireNames<StepState>.TryParse(State ?? "", out var state) ? state : null,
        Host = Host,
        Text = Text,
    };
}
