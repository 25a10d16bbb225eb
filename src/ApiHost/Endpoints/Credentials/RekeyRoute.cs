using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>
/// <c>POST /api/v1/admin/rekey</c>: seals what the installation's hosts share anew, under the newest key of this host's key file. Safe to repeat.
/// </summary>
internal sealed partial class RekeyRoute(SealedValues values, IAuditLog audit, TimeProvider time, ILogger<RekeyRoute> log)
{
    /// <summary>Maps the route.</summary>
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/admin")
            .WithMetadata(Access.Admin)
            .Post(
                "/rekey",
                Handle,
                new RouteDoc("Seal credentials and keys anew under the newest installation key")
                {
                    Body = BodyDoc.Empty,
                    BodyExample = "{}",
                    AnswerExample = """{"key_id":"5f0c1b7a90d2e344","sealed":12,"left":0}""",
                    Codes = ["credential_store"],
                }
            );

    private async Task Handle(HttpContext context)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null || !await body.IsGood(context)) return;
        var actor = Caller.ActorOf(context);
        try
        {
            var done = await values.Rekey(context.RequestAborted);
            var trace = RequestTrace.Of(context).TraceId;
            var detail = FormattableString.Invariant($"{done.Count} values sealed anew, {done.Left.Count} left");
            await audit.Write(
                new(time.GetUtcNow(), actor.Subject, actor.Tenant, "installation.rekey", done.KeyId, "ok", actor.Ip, trace, detail), CancellationToken.None);
            // Their names may be another tenant's.
            if (done.Left.Count > 0) LogLeft(string.Join(", ", done.Left));
            await Answer.Json(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteString("key_id", done.KeyId);
                json.WriteNumber("sealed", done.Count);
                json.WriteNumber("left", done.Left.Count);
                json.WriteEndObject();
            });
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemAnswer.Write(context, "credential_store", e.Message);
        }
    }

    [LoggerMessage(5432, LogLevel.Error, "no key of this host opens these, which stay sealed under an older one: {Values}")]
    private partial void LogLeft(string values);
}
