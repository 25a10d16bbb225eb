using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Operations;

/// <summary>
/// Handles <c>POST /api/v1/admin/backout</c> for the caller's tenant. A backout turns off worker orchestration, empties the queue, cancels
/// active sessions and drains the workers. With <c>mode: drain</c>, active sessions finish instead. The request is idempotent.
/// </summary>
internal sealed class Backout(BackoutService service, IdempotentRequests requests)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/admin")
            .RequireAuthorization(AccessPolicies.Admin)
            .Post(
                "/backout",
                Handle,
                new RouteDoc("Turn off worker orchestration and cancel or drain active runs")
                {
                    Body = new("BackoutRequest", static body => Asked(body)),
                    BodyExample = """{"reason":"faulty worker release"}""",
                    AnswerExample = """{"cancelled":3,"draining_workers":2,"drained_queue":1}""",
                    Idempotent = true,
                }
            );

    private async Task Handle(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var key = IdempotencyKey.Read(context, body);
        var (reason, mode) = Asked(body);
        if (!await body.IsGood(context)) return;
        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), "POST /api/v1/admin/backout");
        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
        {
            var outcome = await service.BackOutAsync(Named.AuthorOf(context), reason, cancelRunning: mode == "cancel", context.RequestAborted);
            if (outcome.Item is not var (cancelled, workers, queued))
            {
                await ProblemAnswer.Write(context, outcome.Refusal!);
                return true;
            }

            var answer = $$"""{"cancelled":{{cancelled}},"draining_workers":{{workers}},"drained_queue":{{queued}}}""";
            await requests.Answer(context, actor.Tenant, mark, StatusCodes.Status200OK, Encoding.UTF8.GetBytes(answer));
            return true;
        });
    }

    private static (string Reason, string Mode) Asked(JsonBody body) => (
        body.MaskedText("reason", "The reason", 2000, required: true) ?? "",
        body.Word("mode", "'cancel' stops active runs and 'drain' lets them finish (default: cancel)", "cancel", "drain") ?? "cancel");
}
