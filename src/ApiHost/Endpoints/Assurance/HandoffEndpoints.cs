using System.Net.Mime;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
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
        group.MapGet("", ListAsync)
            .WithSummary("List active worker handoffs (sets of recurring checks), newest first")
            .WithResponseExample($$"""{"items":[{{ResponseExample}}],"next_cursor":null}""");
        group.MapGet("/{id}", GetAsync)
            .WithSummary("Get a worker handoff and its recurring checks")
            .WithResponseExample(ResponseExample)
            .ProducesErrors(ApiError.NotFound);
        group.MapPost("", AcceptAsync)
            .WithSummary("Create a worker handoff, which is a set of recurring checks. At each interval, Cavra checks each target "
                + "by running the runbook rb-check-TARGET")
            .WithStatus(StatusCodes.Status201Created)
            .AcceptsSchema("HandoffRequest", () => SaasRequestParser.BuildBodyShape(fields =>
            {
                SaasHandoffRequest.FromFields(fields, "");
                ReadIntervalMinutes(fields, 60);
            }))
            .WithRequestExample(
                """{"tenant_id":"tenant-demo","worker_mode":"live","deployment_environment":"dev","worker_targets":["billing_monitoring"],"interval_minutes":60}""")
            .WithResponseExample(ResponseExample)
            .WithIdempotencyKey()
            .RequireAuthorization(AccessPolicies.HumanOperator);
        group.MapDelete("/{id}", EndAsync)
            .WithSummary("End a worker handoff and stop its recurring checks")
            .WithResponseExample(ResponseExample)
            .ProducesErrors(ApiError.NotFound)
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private async Task<IResult> ListAsync(Query<PageQuery> query, ApiCaller caller, CancellationToken cancellationToken)
    {
        var stored = await PaginationHelper.ReadPageAsync(
            () => reader.ListActiveStatesAsync(caller.Tenant, "handoff", query.Value.Limit, query.Value.Cursor, cancellationToken));
        if (stored.Body is not { } page) return stored;

        // The stored rows supply the handoff IDs. The current status of the checks comes from the grains.
        var ids = page.Items.Select(row => JsonNode.Parse(row)!["handoff_id"]!.GetValue<string>());
        var views = await Task.WhenAll(ids.Select(id => GetHandoffGrain(caller.Tenant, id).GetHandoffAsync()));
        var items = new JsonArray([.. views.Select(view => JsonNode.Parse(view.Json!))]);
        var response = new JsonObject { ["items"] = items, ["next_cursor"] = page.NextCursor };
        return TypedResults.Text(AssuranceJsonSerializer.Serialize(response), MediaTypeNames.Application.Json);
    }

    private async Task<IResult> GetAsync(string id, ApiCaller caller) =>
        ToResult(await GetHandoffGrain(caller.Tenant, AssuranceRequestHandler.SanitizeId(id)).GetHandoffAsync());

    private async Task<IResult> EndAsync(string id, ApiCaller caller) =>
        ToResult(await GetHandoffGrain(caller.Tenant, AssuranceRequestHandler.SanitizeId(id)).EndHandoffAsync(caller.Actor, caller.TraceId));

    private async Task<IResult> AcceptAsync(JsonElement body, ApiCaller caller, HttpContext context)
    {
        if (ParseHandoff(body, caller.Tenant, out var problem) is not { } handoff)
            return FieldErrors.Refuse(problem!.Field, problem.Problem).ToResult();
        return await idempotentRequests.ExecuteAsync<JsonNode>(context, async () =>
        {
            var id = IdempotentIdGenerator.GenerateId("handoff-", caller.Tenant, caller.Idempotency);
            var reply = await GetHandoffGrain(caller.Tenant, id).StartHandoffAsync(caller.Actor, handoff, caller.TraceId);
            if (reply.Refusal is { } refusal) return refusal;
            context.Response.Headers.Location = "/api/v1/handoffs/" + id;
            return JsonNode.Parse(reply.Json!)!;
        });
    }

    private static AcceptHandoff? ParseHandoff(JsonElement body, TenantId tenant, out ContractViolationException? violation)
    {
        violation = null;
        try
        {
            if (SensitiveDataGuard.FindViolationInBody(body, "tenant_id", "requested_by") is { } secretError)
                throw new ContractViolationException(secretError);
            var fields = SaasRequestParser.ParseHandoffFields(body);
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

    private static IResult ToResult(AssuranceReply reply) => reply switch
    {
        { Refusal: { } refusal } => refusal.ToResult(),
        { Json: { } json } => TypedResults.Text(json, MediaTypeNames.Application.Json),
        _ => Refusal.Create(ApiError.NotFound, "The handoff was not found.").ToResult(),
    };

    private IHandoff GetHandoffGrain(TenantId tenant, string id) => grains.GetGrain<IHandoff>(AssuranceGrainKey.Create(tenant, id));
}
