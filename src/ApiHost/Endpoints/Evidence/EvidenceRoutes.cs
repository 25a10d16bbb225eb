using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Endpoints.Retention;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Evidence;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>
/// Handles <c>GET /api/v1/executions/{id}/evidence</c>, which returns a session's evidence bundle up to its latest event. The hash chain is
/// anchored and the download is audited before the first byte is sent.
/// </summary>
internal sealed class EvidenceRoutes(
    IEvidenceReader evidence,
    EvidenceExporter exporter,
    EvidenceBundle bundle,
    IRetentionStore retention,
    IEvidenceArchive archive
)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/executions/{id}/evidence")
            .RequireAuthorization(AccessPolicies.Evidence)
            .Get("", Handle, new RouteDoc("Download a run's signed evidence for offline verification") { AnswerType = "application/zip" });

    private async Task Handle(HttpContext context)
    {
        if (await OwnSession.Number(context) is not { } id) return;
        var actor = Caller.ActorOf(context);
        if (await evidence.Head(actor.Tenant, id, context.RequestAborted) is not { } head)
        {
            await OwnSession.Missing(context);
            return;
        }

        // Serve the stored bundle for an archived session. A rebuilt bundle would lack the data that retention has deleted.
        if (await retention.Find(actor.Tenant, id, context.RequestAborted) is { } archived)
        {
            await SendArchived(context, archived);
            return;
        }

        if (await Anchored(head, context) is not { } anchor) return;
        await Begin(context, id, head.Session.LastEventSeq);
        try
        {
            await bundle.Write(context.Response.Body, head, anchor, actor.Subject, context.RequestAborted);
        }
        catch (StoreUnavailableException)
        {
            // If the response has started, abort the connection so that the client does not mistake a partial file for a complete one.
            if (!context.Response.HasStarted) throw;
            context.Abort();
        }
    }

    private async Task SendArchived(HttpContext context, SessionArchive archived)
    {
        Stream? stored;
        try
        {
            stored = await archive.Open(archived.Location, context.RequestAborted);
        }
        catch (IOException e)
        {
            await ProblemAnswer.Write(context, ApiError.Unavailable, $"Failed to read the archived evidence at {archived.Location}: {e.Message}");
            return;
        }

        if (stored is null)
        {
            await ArchivedAnswer.Write(context, archived, "The events");
            return;
        }

        await using (stored)
        {
            await Begin(context, archived.SessionId, archived.LastEventSeq);
            context.Response.ContentLength = archived.Bytes;
            await stored.CopyToAsync(context.Response.Body, context.RequestAborted);
        }
    }

    private async Task Begin(HttpContext context, SessionId id, long lastEvent)
    {
        await exporter.AuditReadAsync(Named.AuthorOf(context), id, lastEvent, context.RequestAborted);
        context.Response.ContentType = "application/zip";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"evidence-{id}.zip\"";
    }

    private async Task<AnchorLine?> Anchored(EvidenceHead head, HttpContext context)
    {
        try
        {
            return await exporter.AnchorAsync(head, context.RequestAborted);
        }
        catch (IOException e) when (e is not EvidenceSigningException)
        {
            await ProblemAnswer.Write(context, ApiError.Unavailable,
                "Failed to write a signed checkpoint for the evidence: the disk that holds the data directory is full or faulty.");
            return null;
        }
    }
}
