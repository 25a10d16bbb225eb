using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>
/// Handles <c>GET /api/v1/evidence</c>. Lists the sessions in a time range with their hash chain status, and exports their evidence bundles
/// as one archive.
/// </summary>
internal sealed class EvidenceReportEndpoints(EvidenceReportBuilder builder, UndoHistoryReader undos, RunAuthorizer access, TimeProvider time)
{
    internal static readonly ImmutableArray<QueryParameterDoc> FilterParameters =
    [
        new("since", "Include only runs requested at or after this time", true), new("until", "Include only runs requested before this time"),
        new("environment", "Filter by environment", Schema: QueryParameterDoc.CreateEnumSchema(WireNames<TargetEnvironment>.All)),
    ];

    private static readonly QueryParameterDoc ChangesParameter =
        new("changes", "Include only runs that made or requested a change", Schema: QueryParameterDoc.BooleanSchema);

    public static ResponseHeaderDoc RunCountHeader { get; } = new(
        ArchiveProgressCounter.RunCountHeader, "The number of runs in the archive, if it is known in advance", QueryParameterDoc.IntegerSchema);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/evidence").RequireAuthorization(AccessPolicies.ExportEvidence);
        group.MapGet("", ListSessionEvidenceAsync, new RouteDoc("List runs in a time range with their hash chain status, newest first")
        {
            ResponseType = typeof(Page<EvidenceRun>),
            QueryParameters = [.. FilterParameters, ChangesParameter, .. QueryParameterDoc.PagingParameters],
        });
        group.MapGet("/archive", ExportArchiveAsync, new RouteDoc(
            "Export evidence for a time range. The archive contains a bundle for each run, "
                + $"a CSV list of the runs and a signed manifest (at most {EvidenceReportBuilder.MaxSessions:N0} runs)")
        {
            ResponseMediaType = "application/zip",
            ResponseHeaders = [RunCountHeader],
            QueryParameters = [.. FilterParameters, ChangesParameter],
        });
    }

    private async Task ListSessionEvidenceAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var filter = ReadFilter(query) with { OnlyChanges = query.GetBoolean("changes"), Limit = query.Limit, Cursor = query.Cursor };
        if (!await query.ValidateOrWriteProblemAsync()) return;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await builder.ListSessionsAsync(AuthenticatedCaller.FromContext(context).Actor, filter, context.RequestAborted);
            var runs = ImmutableArray.CreateBuilder<EvidenceRun>();
            foreach (var run in page.Items)
                runs.Add(run with { Session = await undos.MarkIfUndoneAsync(run.Session, context.RequestAborted) });
            return page with { Items = runs.ToImmutable() };
        });
    }

    private async Task ExportArchiveAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var now = time.GetUtcNow();
        var filter = ReadFilter(query) with { OnlyChanges = query.GetBoolean("changes") };
        if (!await query.ValidateOrWriteProblemAsync()) return;
        // End the time range no later than now, so that sessions started during the export are excluded and the export terminates.
        filter = filter with { Until = filter.Until is { } until && until < now ? until : now };
        if (await builder.ValidateArchiveRequestAsync(AuthenticatedCaller.FromContext(context).Actor, filter, context.RequestAborted) is { } refusal)
        {
            await ProblemResponseWriter.WriteAsync(context, refusal);
            return;
        }

        await WriteArchiveResponseAsync(context, filter, now, "cavra-evidence.zip", manifest => manifest);
    }

    /// <summary>
    /// Writes a ZIP response with the evidence bundles of all sessions that match the filter. The filter must have both a start and an end
    /// time.
    /// </summary>
    /// <param name="extendManifest">Adds extra content to the manifest before it is signed.</param>
    public async Task WriteArchiveResponseAsync(
        HttpContext context, SessionFilter filter, DateTimeOffset now, string fileName, Func<ArchiveManifest, ArchiveManifest> extendManifest)
    {
        var author = NamedResourceHelper.GetAuthor(context);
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

    internal static SessionFilter ReadFilter(QueryParameterReader query)
    {
        var since = query.GetTimestamp("since");
        if (since is null) query.Fail<string>("since", "is required and must be a time such as 2026-01-31T12:00:00Z");
        return new() { Since = since, Until = query.GetTimestamp("until"), Environment = query.GetEnum<TargetEnvironment>("environment") };
    }
}
