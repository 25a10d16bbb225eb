using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>
/// Handles <c>GET /api/v1/executions/{id}/evidence</c>, which returns a session's evidence bundle up to its latest event. The hash chain is
/// anchored and the download is audited before the first byte is sent.
/// </summary>
internal sealed class EvidenceBundleEndpoints(
    IEvidenceReader evidenceReader,
    EvidenceExporter exporter,
    EvidenceBundleWriter bundle,
    IRetentionStore retention,
    IEvidenceArchive archive,
    RunPrivacy privacy
)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/executions/{id}/evidence")
            .RequireAuthorization(AccessPolicies.ExportEvidence)
            .MapGet("", DownloadEvidenceAsync, new RouteDoc("Download a run's signed evidence for offline verification")
            {
                ResponseMediaType = "application/zip",
                ErrorCodes = [ApiError.OutputPrivate],
            });

    private async Task DownloadEvidenceAsync(HttpContext context)
    {
        if (await RequestSessionResolver.ParseIdOrWriteNotFoundAsync(context) is not { } id)
            return;
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        if (await evidenceReader.GetEvidenceHeadAsync(actor.Tenant, id, context.RequestAborted) is not { } head)
        {
            await RequestSessionResolver.WriteNotFoundOrArchivedAsync(context);
            return;
        }

        if (await privacy.FindWithheldAsync(actor, [id], context.RequestAborted) is { Count: > 0 })
        {
            await ProblemResponseWriter.WriteAsync(context, PrivateOutput.EvidenceRefusal);
            return;
        }

        // Serve the stored bundle for an archived session. A rebuilt bundle would lack the data that retention has deleted.
        if (await retention.FindArchiveAsync(actor.Tenant, id, context.RequestAborted) is { } archived)
        {
            await WriteArchivedBundleAsync(context, archived);
            return;
        }

        var anchor = await AnchorChainOrWriteProblemAsync(head, context);
        if (anchor is null) return;
        await AuditAndSetDownloadHeadersAsync(context, id, head.Session.LastEventSeq);
        try
        {
            await bundle.WriteBundleAsync(context.Response.Body, head, anchor, actor.Subject, context.RequestAborted);
        }
        catch (StoreUnavailableException)
        {
            // If the response has started, abort the connection so that the client does not mistake a partial file for a complete one.
            if (!context.Response.HasStarted) throw;
            context.Abort();
        }
    }

    private async Task WriteArchivedBundleAsync(HttpContext context, SessionArchive archived)
    {
        Stream? bundleStream;
        try
        {
            bundleStream = await archive.OpenBundleAsync(archived.Location, context.RequestAborted);
        }
        catch (IOException e)
        {
            await ProblemResponseWriter.WriteAsync(
                context, ApiError.Unavailable, $"Failed to read the archived evidence at {archived.Location}: {e.Message}");
            return;
        }

        if (bundleStream is null)
        {
            await ArchivedSessionResponseWriter.WriteGoneResponseAsync(context, archived, "The events");
            return;
        }

        await using (bundleStream)
        {
            await AuditAndSetDownloadHeadersAsync(context, archived.SessionId, archived.LastEventSeq);
            context.Response.ContentLength = archived.Bytes;
            await bundleStream.CopyToAsync(context.Response.Body, context.RequestAborted);
        }
    }

    private async Task AuditAndSetDownloadHeadersAsync(HttpContext context, SessionId id, long lastEventId)
    {
        await exporter.AuditReadAsync(NamedResourceHelper.GetAuthor(context), id, lastEventId, context.RequestAborted);
        context.Response.ContentType = "application/zip";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"evidence-{id}.zip\"";
    }

    private async Task<AnchorLine?> AnchorChainOrWriteProblemAsync(EvidenceHead head, HttpContext context)
    {
        try
        {
            return await exporter.AnchorChainHeadAsync(head, context.RequestAborted);
        }
        catch (IOException e) when (e is not EvidenceSigningException)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.Unavailable,
                "Failed to write a signed checkpoint for the evidence: the disk that holds the data directory is full or faulty.");
            return null;
        }
    }
}
