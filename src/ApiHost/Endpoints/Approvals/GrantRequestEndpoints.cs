using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Approvals;

/// <summary>Starts the run that asks for a standing approval.</summary>
internal sealed class GrantRequestEndpoints(GrantRequestService requests, CreateSessionHandler createHandler)
{
    private const string Route = "/api/v1/grants";
    private const string AllowedField = "allowed_inputs";
    private const int MaxNameLength = 200;
    private const int MaxInputs = 64;

    private static readonly string[] HolderFields = ["schedule", "hook", "account", "group"];

    private static readonly DictionaryShape AllowedShape = new("A list of allowed values for each input that varies", new AnyValueShape(""), MaxInputs);

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapTypedPost(Route, RequestAsync, new RouteDoc("Request a standing approval. The returned run only asks, and executes nothing")
        {
            Status = 201,
            Body = new("GrantRequest", static body => Read(body, Actor.ForSystem(default))),
            BodyExample = """{"schedule":"nightly","seconds":2592000}""",
            ErrorCodes =
            [
                ApiError.GrantUnbounded, ApiError.GrantNotOffered, ApiError.NotFound, ApiError.RunbookNotFound, ApiError.InputsInvalid,
                ApiError.HostsInvalid, ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.TicketBusy, ApiError.PersonRequired,
                ApiError.VersionConflict, ApiError.IdempotencyKeyReused, ApiError.IdempotencyInProgress,
            ],
            SupportsIdempotencyKey = true,
        }).RequireAuthorization(AccessPolicies.Operator);

    private static (GrantRequest Request, string? Key) Read(JsonBody body, Actor actor)
    {
        var holders = HolderFields
            .Select(field => (Kind: field, Name: body.ReadName(field, $"The {field} that starts the runs", MaxNameLength)))
            .Where(holder => holder.Name is not null)
            .ToList();
        var (kind, name) = holders.FirstOrDefault();
        var request = new GrantRequest(ReadRun(body, actor), $"{kind}:{name}")
        {
            Rule = body.ReadName("rule", "The webhook's rule, if it has several", MaxNameLength),
            AllowedInputs = ReadAllowedInputs(body),
            Seconds = body.ReadInt32("seconds", "The lifetime, counted from the approval. Required, and at most 90 days", 1, int.MaxValue),
            MaxRuns = body.ReadInt32("max_runs", "The most runs per period (default: 3, or what the schedule needs)", 1, GrantedRuns.MaxRunsPerPeriod),
            PerSeconds = body.ReadInt32("per_seconds", "The period of the rate limit (default: 3600)", 60, GrantedRuns.MaxSeconds),
        };
        if (holders.Count != 1) body.Fail("schedule", "exactly one of schedule, hook, account and group is required");
        if (kind is "account" or "group" && request.Run.RunbookId is null) body.Fail("runbook_id", "is required for an account or group");
        if (kind is "schedule" or "hook" && request.Run is not { RunbookId: null, Environment: null, InputsJson.IsEmpty: true })
            body.Fail(kind, "defines its own runbook, environment and inputs");
        if (kind is "schedule" && request.AllowedInputs.Count > 0) body.Fail(AllowedField, "cannot be used with a schedule");
        if (kind is not "hook" && request.Rule is not null) body.Fail("rule", "needs a hook");
        return (request, IdempotencyKeyReader.ReadFromBody(body));
    }

    private static PlanRequest ReadRun(JsonBody body, Actor actor)
    {
        var ticket = PlanRequestReader.ReadTicket(body, "The ticket of the request (default: a generated one)");
        var reason = body.ReadMaskedString("reason", "The reason for the request (shown to approvers)", SessionOrigin.MaxReasonLength);
        return new()
        {
            Actor = actor,
            TicketId = ticket ?? GeneratedTicket.ForRun(Guid.NewGuid()),
            IsTicketGenerated = ticket is null,
            RunbookId = RunbookIds.Normalize(body.ReadName("runbook_id", "The runbook that the account or group runs", MaxNameLength)),
            EnvironmentProfile = default,
            DerivesProfile = true,
            Environment = PlanRequestReader.ReadEnvironment(body, null),
            InferAmong = PlanRequestReader.AllEnvironments,
            InputsJson = PlanRequestReader.ReadInputs(body),
            Origin = CreateSessionHandler.CreateOrigin(actor, reason),
        };
    }

    private static Dictionary<string, ImmutableArray<string>> ReadAllowedInputs(JsonBody body)
    {
        var allowed = new Dictionary<string, ImmutableArray<string>>(StringComparer.Ordinal);
        if (body.ReadElement(AllowedField, AllowedShape) is not { } inputs) return allowed;
        foreach (var input in inputs.EnumerateObject())
        {
            if (input.Value.ValueKind != JsonValueKind.Array || allowed.Count == MaxInputs)
            {
                body.Fail(AllowedField, $"must have a list of values for each of at most {MaxInputs} inputs");
                break;
            }

            allowed[input.Name] = [.. input.Value.EnumerateArray().Select(value => value.GetRawText())];
        }

        return allowed;
    }

    private async Task<ApiResult<SessionView>> RequestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return ApiResult<SessionView>.ProblemWritten;
        var (request, bodyKey) = Read(body, AuthenticatedCaller.GetActorWithIpAddress(context));
        var key = IdempotencyKeyReader.ReadFromRequest(context, body, bodyKey);
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<SessionView>.ProblemWritten;
        var start = new SessionStartRequest(request.Run)
        {
            Origin = request.Run.Origin,
            Planned = await requests.PlanAsync(request, context.RequestAborted),
        };
        var mark = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), $"POST {Route} {request.Run.Actor.Subject}");
        return await createHandler.StartOrReplayAsync(context, start, mark);
    }
}
