using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Starts the run that reverses the automatic changes of a finished run.</summary>
internal sealed class UndoEndpoints(CreateSessionHandler createHandler, ISessionReader reader, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder group) =>
        group.MapTypedPost("/{id}/undo", StartUndoAsync, new RouteDoc("Start a run that previews and reverses a finished run's automatic changes")
        {
            Status = 201,
            Body = new("UndoRequest", static body => ReadRequest(body)),
            BodyExample = """{"reason":"the new limit causes timeouts"}""",
            ErrorCodes =
            [
                ApiError.NothingToUndo, ApiError.TicketBusy, ApiError.TicketRequired, ApiError.PolicyDenied, ApiError.HostsInvalid,
                ApiError.QuorumUnsatisfiable, ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress, ApiError.DatabaseInvalid,
            ],
            SupportsIdempotencyKey = true,
        }).RequireAuthorization(AccessPolicies.Operator);

    private static (string? Ticket, string? Reason, string? Key) ReadRequest(JsonBody body) => (
        PlanRequestReader.ReadTicket(body, "The ticket of the new run (default: the finished run's ticket)"),
        body.ReadMaskedString("reason", "The reason for undoing the run (shown to approvers)", SessionOrigin.MaxReasonLength),
        IdempotencyKeyReader.ReadFromBody(body));

    private async Task<ApiResult<SessionView>> StartUndoAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null)
            return ApiResult<SessionView>.ProblemWritten;
        var (ticket, reason, bodyKey) = ReadRequest(body);
        var key = IdempotencyKeyReader.ReadFromRequest(context, body, bodyKey);
        if (!await body.ValidateOrWriteProblemAsync(context) || await RequestSessionResolver.ParseIdOrWriteNotFoundAsync(context) is not { } id)
            return ApiResult<SessionView>.ProblemWritten;
        if (await reader.LoadSnapshotAsync(actor.Tenant, id, null, context.RequestAborted) is not { } snapshot)
        {
            await RequestSessionResolver.WriteNotFoundOrArchivedAsync(context);
            return ApiResult<SessionView>.ProblemWritten;
        }

        var run = snapshot.BuildBriefView();
        if (FindProblem(run) is { } problem)
            return Refusal.Create(ApiError.NothingToUndo, problem);

        var generatesTicket = ticket is null && GeneratedTicket.IsGenerated(run.TicketId);
        var request = new PlanRequest
        {
            Actor = actor,
            TicketId = generatesTicket ? GeneratedTicket.ForRun(Guid.NewGuid()) : ticket ?? run.TicketId,
            IsTicketGenerated = generatesTicket,
            RunbookId = PlannedUndo.RunbookId,
            EnvironmentProfile = run.EnvironmentProfile,
            Undo = snapshot.FindUndoableChanges(),
        };
        var start = new SessionStartRequest(request) { Origin = CreateSessionHandler.CreateOrigin(actor, reason) };
        return await createHandler.StartOrReplayAsync(
            context, start, key is null ? null : new(key, body.ComputeDigest(), $"POST {context.Request.Path}"));
    }

    private string? FindProblem(SessionView run) => run switch
    {
        { CompletedAt: null } => $"Run {run.SessionId} has not finished. Roll it back instead.",
        { UndoableUntil: null } => $"Run {run.SessionId} left no changes with 'rollback: auto' in place, so there is nothing to undo.",
        _ when run.UndoableUntil <= time.GetUtcNow() => $"The saved copies of run {run.SessionId} have expired.",
        _ => null,
    };
}
