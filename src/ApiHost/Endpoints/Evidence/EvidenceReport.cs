using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>
/// Handles <c>GET /api/v1/evidence</c>. Lists the sessions in a time range with their hash chain status, and exports their evidence bundles
/// as one archive.
/// </summary>
internal sealed class EvidenceReport(EvidenceReportBuilder builder, TimeProvider time)
{
    private static readonly ImmutableArray<Field> Range =
    [
        new("since", "Include only runs requested at or after this time", true), new("until", "Include only runs requested before this time"),
        new("environment", "Filter by environment", Schema: Field.OneOf(WireNames<TargetEnvironment>.All)),
    ];

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/evidence").RequireAuthorization(AccessPolicies.Evidence);
        group.Get("", List, new RouteDoc("List runs in a time range with their hash chain status, newest first")
        {
            Answer = typeof(Page<EvidenceRun>),
            Query = [.. Range, .. Field.Page],
        });
        group.Get("/archive", Archive, new RouteDoc(
            "Export evidence for a time range. The archive contains a bundle for each run, "
                + $"a table and a signed manifest (at most {EvidenceReportBuilder.MaxRuns:N0} runs)")
        {
            AnswerType = "application/zip",
            Query = Range,
        });
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var filter = Filter(query) with { Limit = query.Limit, Cursor = query.Cursor };
        if (!await query.IsGood()) return;
        await Paging.Answer(context, () => builder.ListRunsAsync(Caller.Of(context).Actor, filter, context.RequestAborted));
    }

    private async Task Archive(HttpContext context)
    {
        var query = new Query(context);
        var now = time.GetUtcNow();
        var filter = Filter(query);
        if (!await query.IsGood()) return;
        // End the time range no later than now, so that sessions started during the export are excluded and the export terminates.
        filter = filter with { Until = filter.Until is { } until && until < now ? until : now };
        if (await builder.CheckArchiveAsync(Caller.Of(context).Actor, filter, context.RequestAborted) is { } refusal)
        {
            await ProblemAnswer.Write(context, refusal);
            return;
        }

        await Pack(context, filter, now, "cavra-evidence.zip", manifest => manifest);
    }

    /// <summary>
    /// Writes a ZIP response with the evidence bundles of all sessions that match the filter. The filter must have both a start and an end
    /// time.
    /// </summary>
    /// <param name="complete">Adds extra content to the manifest before it is signed.</param>
    public async Task Pack(
        HttpContext context, SessionFilter filter, DateTimeOffset now, string name, Func<ArchiveManifest, ArchiveManifest> complete)
    {
        context.Response.ContentType = "application/zip";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"{name}\"";
        try
        {
            await builder.WriteArchiveAsync(Named.AuthorOf(context), context.Response.Body, filter, now, complete, context.RequestAborted);
        }
        catch (Exception e) when (e is StoreUnavailableException or IOException)
        {
            // If the response has started, abort the connection so that the client does not mistake a partial file for a complete one.
            if (!context.Response.HasStarted) throw;
            context.Abort();
        }
    }

    private static SessionFilter Filter(Query query)
    {
        var since = query.Moment("since");
        if (since is null) query.Fail<string>("since", "is required and must be a time such as 2026-01-31T12:00:00Z");
        return new() { Since = since, Until = query.Moment("until"), Environment = query.OneOf<TargetEnvironment>("environment") };
    }
}
