using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>
/// Handles <c>POST /api/v1/executions</c>. Builds the plan, allocates a session ID, and then creates the session. The session exists only
/// after its first commit.
/// </summary>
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
    /// <summary>Long waits are split into grain calls of at most this duration, so that they do not delay server shutdown.</summary>
    private static readonly TimeSpan LongestPiece = TimeSpan.FromSeconds(3);

    private const string Route = "POST /api/v1/executions";

    /// <summary>Reads the plan request and the optional idempotency key from the body.</summary>
    public static (PlanRequest Request, string? Key) Read(JsonBody body, Actor actor)
    {
        var request = PlanFields.Read(body, actor);
        return (request with { Origin = Origin(body, request) }, IdempotencyKey.In(body));
    }

    /// <summary>Responds with 201 and the new session, or with an error if the request is refused. A refused request creates nothing.</summary>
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

    /// <summary>Starts a session from a parsed request and writes the response. Honors the idempotency key, if there is one.</summary>
    public async Task Start(HttpContext context, SessionAsk ask, IdempotencyMark? mark)
    {
        if (mark is null) await Create(context, ask, answerRefusal: true);
        else
            await requests.Run(
                context, ask.Request.Actor.Tenant, mark, lookFirst: false,
                answerRefusal => Create(context, ask with { Idempotency = mark }, answerRefusal));
    }

    // Returns false without writing a response if the start is refused and answerRefusal is false. The idempotency key may have been used
    // before, in which case the original response must be replayed.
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
        // Audit only planning refusals. The session grain has already audited any refusal that it issued.
        if (!start.IsPlanned)
        {
            metrics.Denied(refusal.Rules);
            await audit.NotStarted(context, ask.Request, ask.Origin?.Reason, refusal);
        }

        await ProblemAnswer.Write(context, refusal);
        return true;
    }

    /// <summary>
    /// Builds the session's origin from the actor and the stated reason, expected outcome and security effect. Returns null for a human
    /// caller who provided none of them.
    /// </summary>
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
