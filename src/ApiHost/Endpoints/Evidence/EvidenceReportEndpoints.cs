using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>
/// Handles <c>GET /api/v1/evidence</c>. Lists the sessions in a time range with their hash chain status, checks the audit controls, and
/// exports their evidence bundles as one archive.
/// </summary>
internal sealed class EvidenceReportEndpoints(
    EvidenceReportBuilder builder, AuditControlChecker controls, UndoHistoryReader undos, RunAuthorizer access, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/evidence").RequireAuthorization(AccessPolicies.ExportEvidence);
        group.MapGet("", ListAsync).WithSummary("List runs in a time range with their hash chain status, newest first");
        group.MapGet("/controls", CheckControlsAsync).WithSummary("Check whether the runs in a time range comply with the audit controls");
        group.MapGet("/archive", ExportAsync)
            .WithSummary("Export evidence for a time range. The archive contains a bundle for each run, "
                + $"a CSV list of the runs and a signed manifest (at most {EvidenceReportBuilder.MaxSessions:N0} runs)")
            .ProducesContent("application/zip")
            .WithResponseHeader(ArchiveProgressCounter.RunCountHeader, "The number of runs in the archive, if it is known in advance", isInteger: true);
    }

    /// <summary>
    /// Writes a ZIP response with the evidence bundles of all sessions that match the filter. The filter must have both a start and an end
    /// time.
    /// </summary>
    /// <param name="extendManifest">Adds extra content to the manifest before it is signed.</param>
    public async Task WriteArchiveResponseAsync(
        HttpContext context, SessionFilter filter, DateTimeOffset now, string fileName, Func<ArchiveManifest, ArchiveManifest> extendManifest)
    {
        var author = ApiCaller.From(context).ToAuthor();
        var visible = await access.RestrictAsync(author.Actor, filter, context.RequestAborted);
        // The size of the archive is not known in advance, so clients show progress by counting bundles.
        if (await builder.CountSessionsAsync(author.Actor.Tenant, visible, context.RequestAborted) is { } count)
            context.Response.Headers[ArchiveProgressCounter.RunCountHeader] = count.ToString(CultureInfo.InvariantCulture);
        context.Response.ContentType = "application/zip";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"{fileName}\"";
        try
        {
            await builder.WriteArchiveAsync(author, context.Response.Body, filter, now, extendManifest, context.RequestAborted);
        }
        catch (Exception e) when (e is StoreUnavailableException or IOException)
        {
            // If the response has started, abort the connection so that the client does not mistake a partial file for a complete one.
            if (!context.Response.HasStarted) throw;
            context.Abort();
        }
    }

    private Task<ApiResult<Page<EvidenceRun>>> ListAsync(Query<EvidenceListQuery> query, ApiCaller caller, CancellationToken cancellationToken) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var filter = query.Value.ToFilter() with { OnlyChanges = query.Value.Changes, Limit = query.Value.Limit, Cursor = query.Value.Cursor };
            var page = await builder.ListSessionsAsync(caller.Actor, filter, cancellationToken);
            var runs = ImmutableArray.CreateBuilder<EvidenceRun>();
            foreach (var run in page.Items) runs.Add(run with { Session = await undos.MarkIfUndoneAsync(run.Session, cancellationToken) });
            return page with { Items = runs.ToImmutable() };
        });

    private async Task<ApiResult<ControlReport>> CheckControlsAsync(
        Query<EvidenceRangeQuery> query, ApiCaller caller, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        return ApiResults.From(await controls.CheckAsync(caller.ToAuthor(), query.Value.ToPastFilter(now), now, cancellationToken));
    }

    private async Task<IResult> ExportAsync(Query<EvidenceExportQuery> query, ApiCaller caller, HttpContext context)
    {
        var now = time.GetUtcNow();
        var filter = query.Value.ToPastFilter(now) with { OnlyChanges = query.Value.Changes };
        if (await builder.ValidateArchiveRequestAsync(caller.Actor, filter, context.RequestAborted) is { } refusal) return refusal.ToResult();
        await WriteArchiveResponseAsync(context, filter, now, "cavra-evidence.zip", manifest => manifest);
        return TypedResults.Empty;
    }
}
