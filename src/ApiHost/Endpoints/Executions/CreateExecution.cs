using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary><c>POST /api/v1/executions</c>: plan, number, session, in this order; the session's own commit makes it real.</summary>
internal sealed class CreateExecution(
    IGrainFactory grains,
    SessionStarter starter,
    IdempotentRequests requests,
    ProcessMetrics metrics,
    EdgeAudit audit,
    TimeProvider time,
    IHostApplicationLifetime lifetime
)
{
    /// <summary>Waits are asked for in pieces, so that a host that stops is not kept by them.</summary>
    private static readonly TimeSpan LongestPiece = TimeSpan.FromSeconds(3);

    private const string Route = "POST /api/v1/executions";

    /// <summary>Reads the body.</summary>
    public static (PlanRequest Request, string? Key) Read(JsonBody body, Actor actor)
    {
        var request = PlanFields.Read(body, actor);
        return (request with { Origin = Origin(body, request) }, IdempotencyKey.In(body));
    }

    /// <summary>Answers 201 with the session, or a refusal by which nothing was made.</summary>
    public async Task Handle(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (request, field) = Read(body, actor);
        var key = IdempotencyKey.Read(context, body, field);
        if (!await body.IsGood(context)) return;
        await Start(context, new(request) { Origin = request.Origin }, key is null ? null : new(key, body.Digest(), Route));
    }

    /// <summary>Starts what was read, and answers.</summary>
    public async Task Start(HttpContext context, SessionAsk ask, IdempotencyMark? mark)
    {
        if (mark is null) await Create(context, ask, answerRefusal: true);
        else
            await requests.Run(
                context, ask.Request.Actor.Tenant, mark, lookFirst: false,
                answerRefusal => Create(context, ask with { Idempotency = mark }, answerRefusal));
    }

    // False, with nothing answered, when it was refused under a key: the key may have been used before, and then the first answer counts.
    private async Task<bool> Create(HttpContext context, SessionAsk ask, bool answerRefusal)
    {
        var trace = RequestTrace.Of(context);
        var start = await starter.Start(ask with { TraceId = trace.TraceId, Traceparent = trace.Traceparent }, context.RequestAborted);
        if (start.View is { } view)
        {
            context.Response.Headers.Location = $"/api/v1/executions/{view.SessionId}";
            if (PreferredWait.Of(context) is { } wait) view = await End(view, wait);
            await Answer.Json(context, StatusCodes.Status201Created, view);
            return true;
        }

        if (!answerRefusal) return false;
        var refusal = start.Refusal ?? throw new InvalidOperationException($"the idempotency key of run {start.Earlier} has no stored response");
        // What the session itself refused stands in the audit log already.
        if (!start.IsPlanned)
        {
            metrics.Denied(refusal.Rules);
            await audit.NotStarted(context, ask.Request, ask.Origin?.Reason, refusal);
        }

        await ProblemAnswer.Write(context, refusal);
        return true;
    }

    /// <summary>What asks, with its reason and what else it says of the run; null for a person who says nothing.</summary>
    public static SessionOrigin? OriginOf(Actor actor, string? reason, string? expectedOutcome = null, string? securityEffect = null) =>
        actor.Source == SessionSource.Person && (reason ?? expectedOutcome ?? securityEffect) is null ? null
            : new(actor.Source, actor.Agent ?? actor.Subject, reason) { ExpectedOutcome = expectedOutcome, SecurityEffect = securityEffect };

    private static SessionOrigin? Origin(JsonBody body, PlanRequest request)
    {
        return OriginOf(
            request.Actor, Words("reason",
                "The reason for the run") ?? request.Emergency, Words("expected_outcome", "The expected benefit of the run"),
            Words("security_effect", "The security impact of the run"));

        string? Words(string name, string about) => body.MaskedText(name, about + " (shown to approvers)", SessionOrigin.MaxReason);
    }

    private async Task<SessionView> End(SessionView view, TimeSpan wait)
    {
        var session = grains.GetGrain<IExecutionSession>(view.SessionId.Value);
        var began = time.GetTimestamp();
        while (
            view.State is not (SessionState.Completed or SessionState.Failed or SessionState.Cancelled)
            && !lifetime.ApplicationStopping.IsCancellationRequested
        )
        {
            var rest = wait - time.GetElapsedTime(began);
            if (rest <= TimeSpan.Zero) break;
            view = await session.AwaitEnd(rest < LongestPiece ? rest : LongestPiece) ?? view;
        }

        return view;
    }
}
