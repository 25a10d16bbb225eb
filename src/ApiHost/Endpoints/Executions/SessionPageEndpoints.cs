using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Handles the routes that list a run's steps and hosts one page at a time.</summary>
internal sealed class SessionPageEndpoints(SessionSnapshotReader snapshots, RequestSessionResolver sessionResolver)
{
    private const string HostStateNames = "pending, running, succeeded, failed, rolled_back";

    private static readonly QueryParameterDoc[] SharedParameters =
    [
        new("at", "Return the list as it was at the time of the event with this ID", Schema: QueryParameterDoc.IntegerSchema),
        .. QueryParameterDoc.PagingParameters,
    ];

    private static readonly QueryParameterDoc[] HostParameters =
    [
        new("state", "Filter by state. A host that failed and was rolled back counts as failed",
            Schema: QueryParameterDoc.CreateEnumSchema(HostStateNames)),
        new("host", "Return only the host with this name"),
        new("text", "Search the host names and failure details for this text"),
        .. SharedParameters,
    ];

    public void Map(IEndpointRouteBuilder group)
    {
        group.MapGet("/{id}/steps", ListStepsAsync, new RouteDoc("List a run's steps. Each step lists at most 20 of its hosts")
        {
            ResponseType = typeof(StepPage),
            QueryParameters =
            [
                new("state", "Filter by state. The value failed also matches steps that failed and were rolled back",
                    Schema: QueryParameterDoc.CreateEnumSchema(WireNames<StepState>.All)),
                new("host", "Include only steps that apply to the host with this name"),
                new("text", "Search the step names and host names for this text"),
                new("from", "Start at the step with this number", Schema: QueryParameterDoc.IntegerSchema),
                .. SharedParameters,
            ],
            ErrorCodes = [ApiError.NoSuchEvent, ApiError.SessionArchived],
        });
        group.MapGet("/{id}/hosts", ListHostsAsync, new RouteDoc("List a run's hosts with the progress of each")
        {
            ResponseType = typeof(RunHostPage),
            QueryParameters = [.. HostParameters],
            ErrorCodes = [ApiError.NoSuchEvent, ApiError.SessionArchived],
        });
        group.MapGet("/{id}/steps/{step}/hosts", ListStepHostsAsync, new RouteDoc("List a step's results by host")
        {
            ResponseType = typeof(StepHostPage),
            QueryParameters = [.. HostParameters],
            ErrorCodes = [ApiError.NoSuchStep, ApiError.NoSuchEvent, ApiError.SessionArchived],
        });
    }

    private async Task ListStepsAsync(HttpContext context)
    {
        var reader = new QueryParameterReader(context);
        var query = ReadPageQuery(reader);
        query = query with { From = Math.Max(query.From, (int)reader.GetInteger("from", 1, 1, SessionPlan.MaxSteps)!.Value) };
        if (await ReadPositionOrWriteProblemAsync(context, reader) is not { } position) return;
        await WritePageAsync(context, position, await snapshots.ListStepsAsync(position, query, context.RequestAborted));
    }

    private async Task ListHostsAsync(HttpContext context)
    {
        var reader = new QueryParameterReader(context);
        var query = ReadHostQuery(reader);
        if (await ReadPositionOrWriteProblemAsync(context, reader) is not { } position) return;
        await WritePageAsync(context, position, await snapshots.ListHostsAsync(position, query, context.RequestAborted));
    }

    private async Task ListStepHostsAsync(HttpContext context)
    {
        var reader = new QueryParameterReader(context);
        var query = ReadHostQuery(reader);
        if (await ReadPositionOrWriteProblemAsync(context, reader) is not { } position) return;
        if (await sessionResolver.GetStepOrWriteProblemAsync(context, position) is not { } step) return;
        await WritePageAsync(context, position, await snapshots.ListStepHostsAsync(position, step.StepNumber, query, context.RequestAborted));
    }

    private Task WritePageAsync<T>(HttpContext context, SessionPosition position, T? page)
        where T : class => page is null
        ? sessionResolver.WritePositionNotFoundAsync(context, position)
        : ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, page);

    private static async Task<SessionPosition?> ReadPositionOrWriteProblemAsync(HttpContext context, QueryParameterReader reader)
    {
        var eventId = reader.GetInteger("at", null, 0, long.MaxValue);
        return await reader.ValidateOrWriteProblemAsync() ? await RequestSessionResolver.GetPositionOrWriteNotFoundAsync(context, eventId) : null;
    }

    private static RunPageQuery ReadHostQuery(QueryParameterReader reader)
    {
        if (reader.ReadText("state") is { } state && !HostStateNames.Split(", ").Contains(state, StringComparer.Ordinal))
            reader.Fail<string>("state", "must be one of " + HostStateNames);
        return ReadPageQuery(reader);
    }

    private static RunPageQuery ReadPageQuery(QueryParameterReader reader)
    {
        if (!int.TryParse(reader.Cursor ?? "1", NumberStyles.None, CultureInfo.InvariantCulture, out var position))
            reader.Fail<string>("cursor", "is not a valid cursor for this list");
        return new()
        {
            From = position,
            Limit = reader.Limit,
            State = reader.GetEnum<StepState>("state"),
            Host = reader.ReadText("host"),
            Text = reader.ReadText("text"),
        };
    }
}
