using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>
/// Endpoints that accept, list and end worker handoffs. They are the authenticated counterpart of the public
/// <c>/saas/operating-automation/worker-handoff</c> endpoint.
/// </summary>
internal sealed class HandoffEndpoints(IGrainFactory grains, IAssuranceReader reader, IdempotentRequestExecutor idempotentRequests)
{
    private const string ResponseExample =
        """
        {"handoff_id":"handoff-0011223344556677","handoff_status":"ready","worker_mode":"live",
        "checks":[{"name":"billing_monitoring","status":"ready","last_session_id":7,"last_run_at":"2026-01-31T12:00:00.000Z",
        "next_run_at":"2026-01-31T13:00:00.000Z",
        "evidence":{"runbook_id":"rb-check-billing-monitoring","runbook_version":1,"worker_id":"local-1"}}]}
        """;

    /// <summary>The check interval in minutes for each <c>automation_cadence</c> value.</summary>
    private static readonly ImmutableDictionary<string, int> MinutesByCadence =
        new Dictionary<string, int> { ["hourly"] = 60, ["daily"] = 1440, ["weekly"] = 10_080 }.ToImmutableDictionary();

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/handoffs").RequireAuthorization(AccessPolicies.Read);
        group.MapGet(
            "",
            ListHandoffsAsync,
            new RouteDoc("List active worker handoffs (sets of recurring checks), newest first")
            { ResponseExample = $$"""{"items":[{{ResponseExample}}],"next_cursor":null}""", QueryParameters = QueryParameterDoc.PagingParameters }
        );
        group.MapGet("/{id}", GetHandoffAsync, new RouteDoc("Get a worker handoff and its recurring checks")
        { ResponseExample = ResponseExample, ErrorCodes = [ApiError.NotFound] });
        group
            .MapPost(
                "",
                AcceptWorkerHandoffAsync,
                new RouteDoc("Create a worker handoff, which is a set of recurring checks. At each interval, Cavra checks each target "
                    + "by running the runbook rb-check-TARGET")
                {
                    Status = 201,
                    ResponseExample = ResponseExample,
                    Body = SaasContractEndpoints.CreateBodyDoc("HandoffRequest", static fields =>
                    {
                        SaasHandoffRequest.FromFields(fields, "");
                        ReadIntervalMinutes(fields, 60);
                    }),
                    BodyExample =
                        """{"tenant_id":"tenant-demo","worker_mode":"live","deployment_environment":"dev","worker_targets":["billing_monitoring"],"interval_minutes":60}""",
                    SupportsIdempotencyKey = true,
                }
            )
            .RequireAuthorization(AccessPolicies.HumanOperator);
        group
            .MapDelete("/{id}", EndHandoffAsync, new RouteDoc("End a worker handoff and stop its recurring checks")
            { ResponseExample = ResponseExample, ErrorCodes = [ApiError.NotFound] })
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private async Task ListHandoffsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        Page<string> page;
        try
        {
            page = await reader.ListActiveStatesAsync(tenant, "handoff", limit, cursor, context.RequestAborted);
        }
        catch (BadCursorException)
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(context, "cursor", "is not a valid cursor for this list");
            return;
        }

        // The stored rows supply the handoff IDs. The current status of the checks comes from the grains.
        var views = await Task.WhenAll(
            page.Items.Select(row => GetHandoffGrain(tenant, JsonNode.Parse(row)!["handoff_id"]!.GetValue<string>()).GetHandoffAsync()));
        var response =
            new JsonObject { ["items"] = new JsonArray([.. views.Select(v => JsonNode.Parse(v.Json!))]), ["next_cursor"] = page.NextCursor };
        await ApiResponseWriter.WriteBytesAsync(
            context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(AssuranceJsonSerializer.Serialize(response)));
    }

    private async Task GetHandoffAsync(HttpContext context) =>
        await WriteReplyAsync(context, await GetHandoffGrain(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, AssuranceRequestHandler.GetRouteId(context)).GetHandoffAsync());

    private async Task EndHandoffAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        await WriteReplyAsync(context, await GetHandoffGrain(actor.Tenant, AssuranceRequestHandler.GetRouteId(context))
            .EndHandoffAsync(actor, RequestTrace.GetOrCreate(context).TraceId));
    }

    private async Task AcceptWorkerHandoffAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        // Mark all fields as known here. The SaaS contract parser rejects unknown fields later.
        foreach (var field in body.Root.EnumerateObject()) body.MarkAsKnown(field.Name);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        if (ParseHandoff(body, actor.Tenant, out var problem) is not { } handoff)
        {
            await ProblemResponseWriter.WriteValidationErrorAsync(context, problem!.Field, problem.Problem);
            return;
        }

        var idempotency = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), "POST /api/v1/handoffs");
        await idempotentRequests.ExecuteOrReplayAsync(context, actor.Tenant, idempotency, checkStoreFirst: true, async _ =>
        {
            var id = IdempotentIdGenerator.GenerateId("handoff-", actor.Tenant, idempotency);
            var reply = await GetHandoffGrain(actor.Tenant, id).StartHandoffAsync(actor, handoff, RequestTrace.GetOrCreate(context).TraceId);
            if (reply.Refusal is { } refusal)
            {
                await ProblemResponseWriter.WriteAsync(context, refusal);
                return true;
            }

            context.Response.Headers.Location = "/api/v1/handoffs/" + id;
            await idempotentRequests.StoreAndWriteResponseAsync(
                context, actor.Tenant, idempotency, StatusCodes.Status201Created, Encoding.UTF8.GetBytes(reply.Json!));
            return true;
        });
    }

    private static AcceptHandoff? ParseHandoff(JsonBody body, TenantId tenant, out ContractViolationException? violation)
    {
        violation = null;
        try
        {
            if (SensitiveDataGuard.FindViolationInBody(body.Root, "tenant_id", "requested_by") is { } secretError)
                throw new ContractViolationException(secretError);
            var fields = SaasRequestParser.ParseHandoffFields(body.Root);
            var handoff = SaasHandoffRequest.FromFields(fields, tenant.Value);
            if (!HandoffEvaluator.Modes.Contains(handoff.WorkerMode))
                throw fields.CreateViolation("worker_mode", "must be one of: " + string.Join(", ", HandoffEvaluator.Modes));
            var intervalMinutes = ReadIntervalMinutes(fields, GetDefaultIntervalMinutes(fields));
            fields.ThrowIfUnknownFields();
            var canRunChecks = handoff.WorkerMode != "live" || !handoff.IsBlocked;
            return new(handoff.TenantId, handoff.WorkerMode, handoff.DeploymentEnvironment, canRunChecks
                ? handoff.WorkerTargets
                : [], intervalMinutes)
            {
                Terms = new()
                {
                    RequestedBy = handoff.RequestedBy,
                    WorkerOwner = handoff.WorkerOwner,
                    SchedulerRef = handoff.SchedulerRef,
                    EvidenceSinkRef = handoff.EvidenceSinkRef,
                    RetryPolicyRef = handoff.RetryPolicyRef,
                    RequiredChecks = handoff.RequiredChecks,
                    WorkerTargets = handoff.WorkerTargets,
                    Blockers = handoff.Blockers,
                    IsBlocked = handoff.IsBlocked,
                },
            };
        }
        catch (ContractViolationException e)
        {
            violation = e;
            return null;
        }
    }

    private static int ReadIntervalMinutes(PublicFieldReader fields, int defaultValue) =>
        fields.Integer("interval_minutes",
            "Interval between checks, in minutes (default: derived from automation_cadence, or 60)", defaultValue, 1, 10_080);

    private static int GetDefaultIntervalMinutes(PublicFieldReader fields)
    {
        const string CadenceField = "automation_cadence";
        if (fields.HasField("interval_minutes") || !fields.HasField(CadenceField)) return 60;
        return MinutesByCadence.TryGetValue(PublicFieldReader.NormalizeChoice(fields.ReadLabel(CadenceField, "")), out var minutes)
            ? minutes
            : throw fields.CreateViolation(CadenceField,
                $"must be one of: {string.Join(", ", MinutesByCadence.Keys.Order(StringComparer.Ordinal))} (or set interval_minutes instead)");
    }

    private static Task WriteReplyAsync(HttpContext context, AssuranceReply reply) => reply switch
    {
        { Refusal: { } refusal } => ProblemResponseWriter.WriteAsync(context, refusal),
        { Json: { } json } => ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(json)),
        _ => ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The handoff was not found."),
    };

    private IHandoff GetHandoffGrain(TenantId tenant, string id) => grains.GetGrain<IHandoff>(AssuranceGrainKey.Create(tenant, id));
}
