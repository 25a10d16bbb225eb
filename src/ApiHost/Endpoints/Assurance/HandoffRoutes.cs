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
internal sealed class HandoffRoutes(IGrainFactory grains, IAssuranceReader reader, IdempotentRequests requests)
{
    private const string Example =
        """
        {"handoff_id":"handoff-0011223344556677","handoff_status":"ready","worker_mode":"live",
        "checks":[{"name":"billing_monitoring","status":"ready","last_session_id":7,"last_run_at":"2026-01-31T12:00:00.000Z",
        "next_run_at":"2026-01-31T13:00:00.000Z",
        "evidence":{"runbook_id":"rb-check-billing-monitoring","runbook_version":1,"worker_id":"local-1"}}]}
        """;

    /// <summary>The check interval in minutes for each <c>automation_cadence</c> value.</summary>
    private static readonly ImmutableDictionary<string, int> Cadences =
        new Dictionary<string, int> { ["hourly"] = 60, ["daily"] = 1440, ["weekly"] = 10_080 }.ToImmutableDictionary();

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/handoffs").RequireAuthorization(AccessPolicies.Read);
        group.Get(
            "",
            List,
            new RouteDoc("List active worker handoffs (recurring checks), newest first")
                { AnswerExample = $$"""{"items":[{{Example}}],"next_cursor":null}""", Query = Field.Page }
        );
        group.Get("/{id}", Get, new RouteDoc("Get a worker handoff and its recurring checks")
            { AnswerExample = Example, Codes = [ApiError.NotFound] });
        group
            .Post(
                "",
                Accept,
                new RouteDoc("Accept a worker handoff. Cavra then checks each of its targets at the given interval by running the runbook "
                    + "rb-check-TARGET")
                {
                    Status = 201,
                    AnswerExample = Example,
                    Body = SaasRoutes.Body("HandoffRequest", static fields =>
                    {
                        SaasHandoff.Read(fields, "");
                        Minutes(fields, 60);
                    }),
                    BodyExample =
                        """{"tenant_id":"tenant-demo","worker_mode":"live","deployment_environment":"dev","worker_targets":["billing_monitoring"],"interval_minutes":60}""",
                    Idempotent = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Acceptance);
        group
            .Delete("/{id}", End, new RouteDoc("End a worker handoff and stop its recurring checks")
                { AnswerExample = Example, Codes = [ApiError.NotFound] })
            .RequireAuthorization(AccessPolicies.Operator);
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var tenant = Caller.Of(context).Actor.Tenant;
        Page<string> page;
        try
        {
            page = await reader.States(tenant, "handoff", limit, cursor, context.RequestAborted);
        }
        catch (BadCursorException)
        {
            await ProblemAnswer.Invalid(context, "cursor", "is not a valid cursor for this list");
            return;
        }

        // The stored rows supply the handoff IDs. The current status of the checks comes from the grains.
        var views = await Task.WhenAll(page.Items.Select(row => Handoff(tenant, JsonNode.Parse(row)!["handoff_id"]!.GetValue<string>()).View()));
        var answer = new JsonObject { ["items"] = new JsonArray([.. views.Select(v => JsonNode.Parse(v.Json!))]), ["next_cursor"] = page.NextCursor };
        await Answer.Bytes(context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(AssuranceJson.Text(answer)));
    }

    private async Task Get(HttpContext context) =>
        await Send(context, await Handoff(Caller.Of(context).Actor.Tenant, AssuranceEdge.Id(context)).View());

    private async Task End(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        await Send(context, await Handoff(actor.Tenant, AssuranceEdge.Id(context)).End(actor, RequestTrace.Of(context).TraceId));
    }

    private async Task Accept(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var key = IdempotencyKey.Read(context, body);
        // Mark all fields as known here. The SaaS contract parser rejects unknown fields later.
        foreach (var field in body.Root.EnumerateObject()) body.Know(field.Name);
        if (!await body.IsGood(context)) return;
        if (Read(body, actor.Tenant, out var problem) is not { } handoff)
        {
            await ProblemAnswer.Invalid(context, problem!.Field, problem.Problem);
            return;
        }

        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), "POST /api/v1/handoffs");
        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
        {
            var id = DerivedId.For("handoff-", actor.Tenant, mark);
            var reply = await Handoff(actor.Tenant, id).Accept(actor, handoff, RequestTrace.Of(context).TraceId);
            if (reply.Refusal is { } refusal)
            {
                await ProblemAnswer.Write(context, refusal);
                return true;
            }

            context.Response.Headers.Location = "/api/v1/handoffs/" + id;
            await requests.Answer(context, actor.Tenant, mark, StatusCodes.Status201Created, Encoding.UTF8.GetBytes(reply.Json!));
            return true;
        });
    }

    private static AcceptHandoff? Read(JsonBody body, TenantId tenant, out ContractViolationException? problem)
    {
        problem = null;
        try
        {
            if (PublicScreen.Body(body.Root, "tenant_id", "requested_by") is { } sensitive) throw new ContractViolationException(sensitive);
            var fields = SaasRequest.Handoff(body.Root);
            var handoff = SaasHandoff.Read(fields, tenant.Value);
            if (!HandoffRules.Modes.Contains(handoff.WorkerMode))
                throw fields.Wrong("worker_mode", "must be one of: " + string.Join(", ", HandoffRules.Modes));
            var interval = Minutes(fields, Interval(fields));
            fields.RequireKnown();
            var mayRun = handoff.WorkerMode != "live" || !handoff.IsBlocked;
            return new(handoff.TenantId, handoff.WorkerMode, handoff.DeploymentEnvironment, mayRun ? handoff.WorkerTargets : [], interval)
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
            problem = e;
            return null;
        }
    }

    private static int Minutes(PublicFields fields, int absent) =>
        fields.Integer("interval_minutes",
            "Interval between checks, in minutes (default: derived from automation_cadence, or 60)", absent, 1, 10_080);

    private static int Interval(PublicFields fields)
    {
        const string Cadence = "automation_cadence";
        if (fields.Has("interval_minutes") || !fields.Has(Cadence)) return 60;
        return Cadences.TryGetValue(PublicFields.Word(fields.Label(Cadence, "")), out var minutes)
            ? minutes
            : throw fields.Wrong(Cadence,
                $"must be one of: {string.Join(", ", Cadences.Keys.Order(StringComparer.Ordinal))} (or set interval_minutes instead)");
    }

    private static Task Send(HttpContext context, AssuranceReply reply) => reply switch
    {
        { Refusal: { } refusal } => ProblemAnswer.Write(context, refusal),
        { Json: { } json } => Answer.Bytes(context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(json)),
        _ => ProblemAnswer.Write(context, ApiError.NotFound, "The handoff was not found."),
    };

    private IHandoff Handoff(TenantId tenant, string id) => grains.GetGrain<IHandoff>(AssuranceKey.Of(tenant, id));
}
