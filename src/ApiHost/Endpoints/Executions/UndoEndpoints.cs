using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Starts the run that reverses the changes of a finished run, or of a whole job.</summary>
internal sealed class UndoEndpoints(CreateSessionHandler starts, UndoRequestBuilder undos, JobUndoSelector jobs, IdempotentRequestExecutor requests)
{
    private static readonly Refusal MissingTicket = FieldErrors.Refuse("ticket_id", "is required without session_ids");

    public void Map(IEndpointRouteBuilder executions)
    {
        var group = executions.MapGroup("").RequireAuthorization(AccessPolicies.Operator).WithRequestExample("""{"ticket_id":"INC-1234"}""");
        group.MapPost("/undo/preview", PreviewAsync)
            .WithSummary("List what an undo would cover, and what can be selected too")
            .ProducesErrors(ApiError.TicketBusy, ApiError.NotFound);

        var start = group.MapGroup("").WithStatus(StatusCodes.Status201Created).WithIdempotencyKey().ProducesErrors(
            ApiError.NothingToUndo, ApiError.TicketBusy, ApiError.TicketRequired, ApiError.PolicyDenied, ApiError.HostsInvalid,
            ApiError.QuorumUnsatisfiable, ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress, ApiError.DatabaseInvalid,
            ApiError.TargetInvalid);
        start.MapPost("/{id}/undo", UndoRunAsync)
            .WithSummary("Start a run that previews and undoes a finished run's automatic changes")
            .WithRequestExample("""{"reason":"the new limit causes timeouts"}""");
        start.MapPost("/undo", UndoJobAsync)
            .WithSummary("Start one run that undoes the changes of a ticket or of several runs")
            .ProducesErrors(ApiError.NotFound);
    }

    private async Task<ApiResult<SessionView>> UndoRunAsync(UndoRequest request, ApiCaller caller, HttpContext context)
    {
        if (RequestSessionResolver.ParseId(context) is not { } id) return RunPermissions.NotFound;
        var selection = await undos.SelectRunAsync(caller.Actor, id, request.TicketId, context.RequestAborted);
        if (selection is null) return await RequestSessionResolver.CreateNotFoundAsync(context);
        return await StartAsync(context, caller, selection, request.Reason);
    }

    private async Task<ApiResult<SessionView>> UndoJobAsync(JobUndoRequest request, ApiCaller caller, HttpContext context)
    {
        if (request is { TicketId: null, SessionIds: null }) return MissingTicket;
        var selection = await jobs.SelectAsync(caller.Actor, request.ToJob(), context.RequestAborted);
        // The same body selects other runs for another team, so a key replays only its own caller's response.
        if (caller.Idempotency is { } mark) caller = caller with { Idempotency = mark with { Route = $"{mark.Route} {caller.Actor.Subject}" } };
        return await StartAsync(context, caller, selection, request.Reason);
    }

    private async Task<ApiResult<UndoOffer>> PreviewAsync(UndoPreviewRequest request, ApiCaller caller, CancellationToken cancellationToken)
    {
        if (request is { TicketId: null, SessionIds: null }) return MissingTicket;
        var job = request.ToJob();
        var selection = await jobs.SelectAsync(caller.Actor, job with { SelectionIds = job.SelectionIds ?? [] }, cancellationToken);
        if (selection.Refusal is { } refusal && refusal.Code != ApiError.NothingToUndo) return refusal;
        return new UndoOffer(selection.Undone, selection.Remaining) { Changes = selection.Choices };
    }

    private async Task<ApiResult<SessionView>> StartAsync(HttpContext context, ApiCaller caller, UndoSelection selection, string? reason)
    {
        if (selection.Request is { } request)
        {
            var start = new SessionStartRequest(request) { Origin = CreateSessionHandler.CreateOrigin(request.Actor, reason) };
            var result = await starts.StartOrReplayAsync(context, start, caller.Idempotency);
            return result.Body is { } view && !selection.Remaining.IsEmpty ? view with { NotUndone = selection.Remaining } : result;
        }

        // A retry finds the undo that its first attempt started, and must get that run instead of the refusal.
        await requests.ExecuteOrReplayAsync(context, caller.Tenant, caller.Idempotency, checkStoreFirst: true, async _ =>
        {
            await ProblemResponseWriter.WriteAsync(context, selection.Refusal!);
            return true;
        });
        return ApiResult<SessionView>.ProblemWritten;
    }
}
