using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>Retention (docs/guides/retention.md): what it does, what it would do, and legal holds. Admins hold; auditors may read.</summary>
internal sealed class RetentionRoutes(IRetentionStore store, IEvidenceReader evidence, RetentionRules rules, TimeProvider time)
{
    /// <summary>Runs of one kind that a plan counts.</summary>
    public const int MostCounted = 100_000;

    private const int Shown = 10;

    /// <summary>Maps the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/retention").WithMetadata(Access.Oversight);
        group.Get("", Status, new RouteDoc("When old runs are cut, and how far that has come") { Answer = typeof(RetentionStatusView) });
        group.Get("/plan", Plan, new RouteDoc("What the next sweep would remove; nothing is") { Answer = typeof(Page<RetentionPlanView>) });
        group.Get("/holds", Holds, new RouteDoc("Legal holds") { Answer = typeof(Page<RetentionHold>), Query = Field.Page });
        group.Post("/holds", Hold, new RouteDoc("Keep a run, or all runs of a ticket, until the hold is lifted")
        {
            Status = 201,
            Answer = typeof(RetentionHold),
            Body = new("HoldRequest", static body => Held(body)),
            BodyExample = """{"ticket":"INC-4711","reason":"litigation hold 2026-14"}""",
            Codes = ["already_held"],
        }).WithMetadata(Access.Admin);
        group.Delete("/holds/{id}", Lift, new RouteDoc("Lift a hold; the id is run:7 or ticket:INC-4711") { Answer = typeof(RetentionHold) })
            .WithMetadata(Access.Admin);
    }

    private async Task Status(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        var tenant = Caller.Of(context).Actor.Tenant;
        var views = Enum.GetValues<TargetEnvironment>().Select(e => new RetentionRuleView(e, Days(rules.Output, e), Days(rules.Events, e)));
        await Answer.Json(context, StatusCodes.Status200OK, new RetentionStatusView(
            rules.IsOn, [.. views], (await store.Holds(tenant, context.RequestAborted)).Length, await store.Sweep(tenant, context.RequestAborted)));
    }

    private async Task Plan(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        var plans = ImmutableArray.CreateBuilder<RetentionPlanView>();
        foreach (var environment in Enum.GetValues<TargetEnvironment>())
        {
            if (rules.ArchiveAfter(environment) is { } archiveAfter)
                plans.Add(await Plan(Caller.Of(context).Actor.Tenant, environment, archiveAfter, context.RequestAborted));
        }

        await Answer.Json(context, StatusCodes.Status200OK, new Page<RetentionPlanView>(plans.ToImmutable(), null));
    }

    private async Task<RetentionPlanView> Plan(
        TenantId tenant, TargetEnvironment environment, TimeSpan archiveAfter, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var oldest = await store.Due(tenant, environment, null, now - archiveAfter, null, Shown, cancellationToken);
        // What is archived first loses its part in the same sweep.
        return new(
            environment,
            await store.Count(tenant, environment, null, now - archiveAfter, MostCounted, cancellationToken),
            await Due(rules.Output, null, RetentionStage.Archived),
            await Due(rules.Events, null, RetentionStage.Archived, RetentionStage.OutputRemoved, RetentionStage.RemovingEvents),
            oldest);

        async Task<int> Due(ImmutableSortedDictionary<TargetEnvironment, TimeSpan> ages, params RetentionStage?[] stages)
        {
            if (!ages.TryGetValue(environment, out var age)) return 0;
            var count = 0;
            foreach (var stage in stages) count += await store.Count(tenant, environment, stage, now - age, MostCounted, cancellationToken);
            return Math.Min(count, MostCounted);
        }
    }

    private async Task Holds(HttpContext context) =>
        await Paging.Answer(context, await store.Holds(Caller.Of(context).Actor.Tenant, context.RequestAborted), Id);

    private async Task Hold(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (run, ticket, reason) = Held(body);
        if (!await body.IsGood(context)) return;
        var actor = Caller.ActorOf(context);
        // A ticket may be held before its first run. A run that is not there is a mistake, which must not look like a hold.
        if (run is { } held && await evidence.Head(actor.Tenant, new(held), context.RequestAborted) is null)
        {
            await ProblemAnswer.Write(context, "not_found", $"There is no run {held}.");
            return;
        }

        var (kind, subject) = run is { } number ? (HoldKind.Run, number.ToString(CultureInfo.InvariantCulture)) : (HoldKind.Ticket, ticket!);
        var hold = new RetentionHold(kind, subject, reason, actor.Subject, time.GetUtcNow());
        if (await store.Hold(hold, Audit(context, "retention.hold", Id(hold), reason)))
            await Answer.Json(context, StatusCodes.Status201Created, hold);
        else
            await ProblemAnswer.Write(context, "already_held", $"There is a hold on {Id(hold)} already.");
    }

    private static (int? Run, string? Ticket, string Reason) Held(JsonBody body)
    {
        var (run, ticket) = (body.Integer("run", "The run", 1, int.MaxValue), body.Name("ticket", "The ticket; one of the two", 200));
        var reason = body.MaskedText("reason", "Why", 2000, required: true) ?? "";
        if (run is null == ticket is null) body.Fail("run", "give either run or ticket");
        return (run, ticket, reason);
    }

    private async Task Lift(HttpContext context)
    {
        var id = context.Request.RouteValues["id"] as string ?? "";
        var held = (await store.Holds(Caller.Of(context).Actor.Tenant, context.RequestAborted)).FirstOrDefault(h => Id(h) == id);
        if (held is not null && await store.Lift(held.Kind, held.Subject, Audit(context, "retention.lift", id, held.Reason)))
            await Answer.Json(context, StatusCodes.Status200OK, held);
        else
            await ProblemAnswer.Write(context, "not_found", "There is no such hold.");
    }

    private AuditEntry Audit(HttpContext context, string action, string id, string detail)
    {
        var actor = Caller.ActorOf(context);
        return new(time.GetUtcNow(), actor.Subject, actor.Tenant, action, id, "ok", actor.Ip, RequestTrace.Of(context).TraceId, detail);
    }

    private static string Id(RetentionHold hold) => $"{WireNames<HoldKind>.Name(hold.Kind)}:{hold.Subject}";

    private static int? Days(ImmutableSortedDictionary<TargetEnvironment, TimeSpan> ages, TargetEnvironment environment) =>
        ages.TryGetValue(environment, out var age) ? (int)age.TotalDays : null;
}
