using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Starts the run that reverses the changes of a finished run, or of a whole job.</summary>
internal sealed class UndoEndpoints(
    CreateSessionHandler createHandler, UndoRequestBuilder requests, JobUndoSelector jobs, IdempotentRequestExecutor idempotentRequests)
{
    private const string RunsField = "session_ids";
    private const string SelectionField = "also_undo";
    private const string LeftOutField = "leave_out";
    private const int MaxTicketLength = 200;
    private const int MaxSelectionIdLength = 40;

    private static readonly ListShape RunsShape = new(
        "The runs to undo (default: all runs of the ticket). With ticket_id, also their changes that precede an irreversible one",
        new IntegerShape("A run ID", 1, long.MaxValue), 1, UndoHistoryReader.MaxRuns);

    private static readonly TextShape SelectionIdShape =
        new("A selection_id from the preview", MaxSelectionIdLength, "^[0-9]+/[0-9]+(/created)?$", "such as 12/1");

    private static readonly ListShape SelectionShape = new(
        "Undoes what the preview selects, and also these changes. Even an empty list includes the edits before an unknown program",
        SelectionIdShape, 0, UndoHistoryReader.MaxRuns);

    private static readonly ListShape LeftOutShape = new(
        "Undoes what the preview selects, except these changes. Earlier changes that they may depend on stay too, unless also_undo has them",
        SelectionIdShape, 0, UndoHistoryReader.MaxRuns);

    private static readonly ApiError[] ErrorCodes =
    [
        ApiError.NothingToUndo, ApiError.TicketBusy, ApiError.TicketRequired, ApiError.PolicyDenied, ApiError.HostsInvalid,
        ApiError.QuorumUnsatisfiable, ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress, ApiError.DatabaseInvalid,
        ApiError.TargetInvalid,
    ];

    private static Refusal MissingTicket => FieldRefusalFactory.Create("ticket_id", $"is required without {RunsField}");

    public void Map(IEndpointRouteBuilder group)
    {
        group.MapTypedPost("/{id}/undo", StartUndoAsync, new RouteDoc("Start a run that previews and undoes a finished run's automatic changes")
        {
            Status = 201,
            Body = new("UndoRequest", static body => ReadRequest(body)),
            BodyExample = """{"reason":"the new limit causes timeouts"}""",
            ErrorCodes = [.. ErrorCodes],
            SupportsIdempotencyKey = true,
        }).RequireAuthorization(AccessPolicies.Operator);
        group.MapTypedPost("/undo", StartJobUndoAsync, new RouteDoc("Start one run that undoes the changes of a ticket or of several runs")
        {
            Status = 201,
            Body = new("JobUndoRequest", static body => ReadJobRequest(body)),
            BodyExample = """{"ticket_id":"INC-1234"}""",
            ErrorCodes = [.. ErrorCodes, ApiError.NotFound],
            SupportsIdempotencyKey = true,
        }).RequireAuthorization(AccessPolicies.Operator);
        group.MapTypedPost("/undo/preview", PreviewJobUndoAsync, new RouteDoc("List what an undo would cover, and what can be selected too")
        {
            Body = new("UndoPreviewRequest", static body => ReadJob(body)),
            BodyExample = """{"ticket_id":"INC-1234"}""",
            ErrorCodes = [ApiError.TicketBusy, ApiError.NotFound],
        }).RequireAuthorization(AccessPolicies.Operator);
    }

    private static UndoJob ReadJob(JsonBody body)
    {
        var ticket = body.ReadName("ticket_id", "The ticket whose changes to undo. Required without session_ids", MaxTicketLength);
        var runs = ReadRuns(body);
        var selected = ReadSelection(body, SelectionField, SelectionShape);
        return ReadSelection(body, LeftOutField, LeftOutShape) is { } leftOut
            ? new(ticket, runs, [.. (selected ?? []).Except(leftOut, StringComparer.Ordinal)]) { LeftOutIds = leftOut }
            : new(ticket, runs, selected);
    }

    private static HashSet<string>? ReadSelection(JsonBody body, string field, ListShape shape)
    {
        if (body.ReadElement(field, shape) is not { } list)
            return null;
        if (list.GetArrayLength() <= UndoHistoryReader.MaxRuns && list.EnumerateArray().All(IsSelectionId))
            return [.. list.EnumerateArray().Select(item => item.GetString()!)];
        body.Fail(field, $"must have at most {UndoHistoryReader.MaxRuns} values of selection_id, such as 12/1");
        return null;
    }

    private static bool IsSelectionId(JsonElement item) =>
        item.ValueKind == JsonValueKind.String && item.GetString() is { Length: <= MaxSelectionIdLength } text
        && text.Split('/') is [[_, ..] run, [_, ..] line, .. [] or ["created"]] && (run + line).All(char.IsAsciiDigit);

    private static (UndoJob Job, string? Reason, string? Key) ReadJobRequest(JsonBody body) => (
        ReadJob(body),
        body.ReadMaskedString("reason", "The reason for undoing the changes (shown to approvers)", SessionOrigin.MaxReasonLength),
        IdempotencyKeyReader.ReadFromBody(body));

    private static ImmutableArray<SessionId> ReadRuns(JsonBody body)
    {
        if (body.ReadElement(RunsField, RunsShape) is not { } list)
            return [];
        // An empty list must not select the whole ticket.
        if (list.GetArrayLength() is > 0 and <= UndoHistoryReader.MaxRuns && list.EnumerateArray().All(IsRunId))
            return [.. list.EnumerateArray().Select(item => new SessionId(item.GetInt64())).Distinct()];
        body.Fail(RunsField, $"must have 1 to {UndoHistoryReader.MaxRuns} run IDs");
        return [];
    }

    private static bool IsRunId(JsonElement item) => item.ValueKind == JsonValueKind.Number && item.TryGetInt64(out var id) && id > 0;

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
        if (await requests.SelectRunAsync(actor, id, ticket, context.RequestAborted) is not { } selection)
        {
            await RequestSessionResolver.WriteNotFoundOrArchivedAsync(context);
            return ApiResult<SessionView>.ProblemWritten;
        }

        return await StartAsync(context, selection, reason, key is null ? null : new(key, body.ComputeDigest(), $"POST {context.Request.Path}"));
    }

    private async Task<ApiResult<SessionView>> StartJobUndoAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null)
            return ApiResult<SessionView>.ProblemWritten;
        var (job, reason, bodyKey) = ReadJobRequest(body);
        var key = IdempotencyKeyReader.ReadFromRequest(context, body, bodyKey);
        if (!await body.ValidateOrWriteProblemAsync(context))
            return ApiResult<SessionView>.ProblemWritten;
        if (job is { Ticket: null, Runs.IsEmpty: true })
            return MissingTicket;

        var selection = await jobs.SelectAsync(actor, job, context.RequestAborted);
        // The same body selects other runs for another team, so a key replays only its own caller's response.
        var route = $"POST {context.Request.Path} {actor.Subject}";
        return await StartAsync(context, selection, reason, key is null ? null : new(key, body.ComputeDigest(), route));
    }

    private async Task<ApiResult<UndoOffer>> PreviewJobUndoAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null)
            return ApiResult<UndoOffer>.ProblemWritten;
        var job = ReadJob(body);
        if (!await body.ValidateOrWriteProblemAsync(context))
            return ApiResult<UndoOffer>.ProblemWritten;
        if (job is { Ticket: null, Runs.IsEmpty: true })
            return MissingTicket;
        var selection = await jobs.SelectAsync(actor, job with { SelectionIds = job.SelectionIds ?? [] }, context.RequestAborted);
        if (selection.Refusal is { } refusal && refusal.Code != ApiError.NothingToUndo)
            return refusal;
        return new UndoOffer(selection.Undone, selection.Remaining) { Changes = selection.Choices };
    }

    private async Task<ApiResult<SessionView>> StartAsync(HttpContext context, UndoSelection selection, string? reason, IdempotencyMark? mark)
    {
        if (selection.Request is { } request)
        {
            var start = new SessionStartRequest(request) { Origin = CreateSessionHandler.CreateOrigin(request.Actor, reason) };
            var result = await createHandler.StartOrReplayAsync(context, start, mark);
            return result.Body is { } view && !selection.Remaining.IsEmpty ? view with { NotUndone = selection.Remaining } : result;
        }

        // A retry finds the undo that its first attempt started, and must get that run instead of the refusal.
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        await idempotentRequests.ExecuteOrReplayAsync(context, tenant, mark, checkStoreFirst: true, async _ =>
        {
            await ProblemResponseWriter.WriteAsync(context, selection.Refusal!);
            return true;
        });
        return ApiResult<SessionView>.ProblemWritten;
    }
}
