using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Lists and counts runs.</summary>
internal sealed class SessionSearchEndpoints(RunSearch search, TimeProvider time)
{
    private const int MaxIntervals = 1000;
    private static readonly TimeSpan DefaultHistogramPeriod = TimeSpan.FromDays(14);

    public void Map(IEndpointRouteBuilder group)
    {
        group.MapGet("", ListAsync)
            .WithSummary("List runs, newest first. With a text search or several filters, a page can be short even when more pages follow");
        group.MapGet("/counts", CountAsync)
            .WithSummary("Count runs by state. The counts cover all active runs and the 10,000 most recent finished runs");
        group.MapGet("/histogram", GetHistogramAsync).WithSummary("Count runs per time interval, grouped by outcome. Empty intervals are omitted");
    }

    private async Task<ApiResult<Page<SessionView>>> ListAsync(
        Query<RunListQuery> query, RequestErrors errors, ApiCaller caller, CancellationToken cancellationToken)
    {
        var list = query.Value;
        var isBrief = list.View == ViewParameter.Brief;
        if (isBrief && list.Steps == true) errors.Fail("steps", "must not be true when view is brief");
        if (errors.HasErrors) return errors.ToRefusal();

        var filter = list.ToFilter() with { State = list.State, Limit = list.Limit, Cursor = list.Cursor, IncludeSteps = list.Steps ?? !isBrief };
        return await PaginationHelper.ReadPageAsync(() => search.ListAsync(caller.Actor, filter, isBrief, cancellationToken));
    }

    private async Task<ApiResult<SessionCounts>> CountAsync(Query<RunFilterQuery> query, ApiCaller caller, CancellationToken cancellationToken) =>
        await search.CountAsync(caller.Actor, query.Value.ToFilter(), cancellationToken);

    private async Task<ApiResult<SessionHistogram>> GetHistogramAsync(
        Query<RunHistogramQuery> query, RequestErrors errors, ApiCaller caller, CancellationToken cancellationToken)
    {
        var until = query.Value.Until ?? time.GetUtcNow();
        var since = query.Value.Since ?? until - DefaultHistogramPeriod;
        var interval = TimeSpan.FromSeconds(query.Value.Interval);
        if (since >= until) errors.Fail("since", "must be earlier than 'until'");
        if ((until - since) / interval > MaxIntervals) errors.Fail("interval", $"must divide the time range into at most {MaxIntervals} intervals");
        if (errors.HasErrors) return errors.ToRefusal();

        var filter = query.Value.ToFilter() with { State = query.Value.State, Since = since, Until = until };
        return await search.GetHistogramAsync(caller.Actor, filter, interval, cancellationToken);
    }
}
