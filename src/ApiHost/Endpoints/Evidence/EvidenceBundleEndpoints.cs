using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Application.Retention;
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
/// Returns a run's evidence bundle up to its latest event, and verifies its hash chain. The chain is anchored and a download is audited
/// before the first byte is sent.
/// </summary>
internal sealed class EvidenceBundleEndpoints(
    RequestSessionResolver sessions, IEvidenceReader evidenceReader, EvidenceExporter exporter, EvidenceBundleWriter bundle,
    StoredChainVerifier chains, IRetentionStore retention, IEvidenceArchive archive, RunPrivacy privacy)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/executions/{id}/chain", VerifyChainAsync)
            .WithSummary("Verify the hash chain of a run's events")
            .RequireAuthorization(AccessPolicies.Read);
        routes.MapGet("/api/v1/executions/{id}/evidence", DownloadAsync)
            .WithSummary("Download a run's signed evidence for offline verification")
            .ProducesContent("application/zip")
            .ProducesErrors(ApiError.OutputPrivate)
            .RequireAuthorization(AccessPolicies.ExportEvidence);
    }

    private Task<ApiResult<EvidenceHead>> FindHeadAsync(HttpContext context) => sessions.FindAsync<EvidenceHead>(
        context, null, async run => await evidenceReader.GetEvidenceHeadAsync(run.Tenant, run.Session, context.RequestAborted));

    private async Task<ApiResult<ChainView>> VerifyChainAsync(HttpContext context, CancellationToken cancellationToken)
    {
        var found = await FindHeadAsync(context);
        if (found.Body is not { } head) return found.Refusal!;
        return await chains.VerifyAsync(head, cancellationToken);
    }

    private async Task<IResult> DownloadAsync(ApiCaller caller, HttpContext context)
    {
        var found = await FindHeadAsync(context);
        if (found.Body is not { } head) return found;
        var id = head.Session.SessionId;
        if (await privacy.FindWithheldAsync(caller.Actor, [id], context.RequestAborted) is { Count: > 0 })
            return PrivateOutput.EvidenceRefusal.ToResult();

        // Serve the stored bundle for an archived session. A rebuilt bundle would lack the data that retention has deleted.
        if (await retention.FindArchiveAsync(caller.Tenant, id, context.RequestAborted) is { } archived)
            return await WriteArchivedBundleAsync(context, archived);
        if (await TryAnchorChainAsync(head, context.RequestAborted) is not { } anchor)
        {
            const string Problem = "Failed to write a signed checkpoint for the evidence: the disk that holds the data directory is full or faulty.";
            return Refusal.Create(ApiError.Unavailable, Problem).ToResult();
        }

        await AuditAndSetDownloadHeadersAsync(context, id, head.Session.LastEventSeq);
        try
        {
            await bundle.WriteBundleAsync(context.Response.Body, head, anchor, caller.Actor.Subject, context.RequestAborted);
        }
        catch (StoreUnavailableException)
        {
            // If the response has started, abort the connection so that the client does not mistake a partial file for a complete one.
            if (!context.Response.HasStarted) throw;
            context.Abort();
        }

        return TypedResults.Empty;
    }

    private async Task<IResult> WriteArchivedBundleAsync(HttpContext context, SessionArchive archived)
    {
        Stream? bundleStream;
        try
        {
            bundleStream = await archive.OpenBundleAsync(archived.Location, context.RequestAborted);
        }
        catch (IOException e)
        {
            return Refusal.Create(ApiError.Unavailable, $"Failed to read the archived evidence at {archived.Location}: {e.Message}").ToResult();
        }

        if (bundleStream is null) return archived.ToRefusal("The events").ToResult();
        await using (bundleStream)
        {
            await AuditAndSetDownloadHeadersAsync(context, archived.SessionId, archived.LastEventSeq);
            context.Response.ContentLength = archived.Bytes;
            await bundleStream.CopyToAsync(context.Response.Body, context.RequestAborted);
        }

        return TypedResults.Empty;
    }

    private async Task AuditAndSetDownloadHeadersAsync(HttpContext context, SessionId id, long lastEventId)
    {
        await exporter.AuditReadAsync(ApiCaller.From(context).ToAuthor(), id, lastEventId, context.RequestAborted);
        context.Response.ContentType = "application/zip";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"evidence-{id}.zip\"";
    }

    private async Task<AnchorLine?> TryAnchorChainAsync(EvidenceHead head, CancellationToken cancellationToken)
    {
        try
        {
            return await exporter.AnchorChainHeadAsync(head, cancellationToken);
        }
        catch (IOException e) when (e is not EvidenceSigningException)
        {
            return null;
        }
    }
}
