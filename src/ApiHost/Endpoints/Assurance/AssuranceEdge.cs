using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>A request that changes something, screened.</summary>
/// <param name="Id">The id in its path.</param>
/// <param name="Mark">Its idempotency key, if it has one.</param>
internal sealed record AssuranceAsk(PublicFields Fields, Actor Actor, string Id, string TraceId, IdempotencyMark? Mark)
{
    /// <summary>An id for what the request makes; the same in its repeats.</summary>
    public string NewId(string prefix) => DerivedId.For(prefix, Actor.Tenant, Mark);

    /// <summary>Who asks, with the name that documents are signed by.</summary>
    public AssuranceRequest Request() =>
        new(Actor, Fields.Label("generated_by", "The name recorded as the document's author (default: console)", "console"), TraceId);
}

/// <summary>Reads all fields of a request; what it answers acts.</summary>
internal delegate Func<Task<AssuranceReply>> AssuranceReader(AssuranceAsk ask);

/// <summary>
/// The edge of the assurance contract, whose conventions differ from the API's: errors are <c>{"code", "detail"}</c>, everything that comes in is
/// screened for secrets, and viewers are not told where connectors are.
/// </summary>
internal sealed class AssuranceEdge(IdempotentRequests requests)
{
    private const string ReplayedHeader = "Idempotent-Replayed";

    /// <summary>Maps a change: what reads its body also says which fields that has.</summary>
    public IEndpointConventionBuilder Post(IEndpointRouteBuilder routes, string pattern, string body, AssuranceReader read, RouteDoc doc) =>
        routes.Post(pattern, context => Act(context, read), doc with { PlainErrors = true, Idempotent = true, Body = Body(body, read) });

    /// <summary>The fields that a change has.</summary>
    public static BodyDoc Body(string name, AssuranceReader read) =>
        new(name, () => PublicFields.Shape(fields => read(new(fields, Actor.System(new("nobody")), "id", "", null))));

    /// <summary>Reads a body, screens it, and answers what comes of it, or 400, 404, 422.</summary>
    /// <param name="read">Reads all fields; what it answers acts, once none is left that is not known.</param>
    public async Task Act(HttpContext context, AssuranceReader read)
    {
        var actor = Caller.ActorOf(context);
        using var body = await Body(context, optional: true);
        if (body is null) return;
        try
        {
            if (PublicScreen.Body(body.Root) is { } sensitive) throw new ContractViolationException(sensitive);
            var mark = KeyOf(context) is { } key ? new IdempotencyMark(key, body.Digest(), $"{context.Request.Method} {context.Request.Path}") : null;
            var ask = new AssuranceAsk(new(body.Root), actor, Id(context), RequestTrace.Of(context).TraceId, mark);
            var act = read(ask);
            ask.Fields.RequireKnown();
            await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
            {
                await Answer(context, ask, await act());
                return true;
            });
        }
        catch (ContractViolationException e)
        {
            await Wrong(context, e);
        }
    }

    /// <summary>Answers a document, or 400 for a wrong query and 404 when there is none.</summary>
    public static async Task Read(HttpContext context, Func<AssuranceQuery, TenantId, Task<string?>> read)
    {
        try
        {
            var query = new AssuranceQuery(context);
            var json = await read(query, Caller.Of(context).Actor.Tenant);
            query.RequireKnown();
            if (json is not null)
                await Http.Answer.Bytes(context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(Shown(context, json)));
            else
                await Detail(context, StatusCodes.Status404NotFound, ApiError.NotFound, "The resource was not found.");
        }
        catch (ContractViolationException e)
        {
            await Wrong(context, e);
        }
    }

    /// <summary>A document as the caller may see it. Everybody but viewers has to do with connectors.</summary>
    private static string Shown(HttpContext context, string json)
    {
        if (Caller.Of(context).Actor.Roles.Any(r => r != Roles.Viewer && Roles.All.Contains(r))) return json;
        var document = JsonNode.Parse(json)!;
        PublicScreen.HideAddresses(document);
        return AssuranceJson.Text(document);
    }

    /// <summary>The body as an object; null when 413, 415 or 422 was answered.</summary>
    public static ValueTask<JsonBody?> Body(HttpContext context, bool optional) =>
        RequestBody.Object(context, optional, static (context, code, detail) =>
            Detail(context, code == ApiError.MalformedBody ? StatusCodes.Status422UnprocessableEntity : code.Status, code, detail)
        );

    /// <summary>400 for a request that breaks the contract.</summary>
    public static Task Wrong(HttpContext context, ContractViolationException violation) =>
        Detail(context, StatusCodes.Status400BadRequest, ApiError.ValidationFailed, violation.Message);

    /// <summary>An error of this contract: its text, and the stable code that the other routes would answer with.</summary>
    private static Task Detail(HttpContext context, int status, ApiError code, string text) => Http.Answer.Json(context, status, json =>
    {
        json.WriteStartObject();
        json.WriteString("code", code);
        json.WriteString("detail", text);
        json.WriteEndObject();
    });

    /// <summary>The id in the path; one that cannot be any is that of nothing.</summary>
    public static string Id(HttpContext context) =>
        context.Request.RouteValues["id"] is string { Length: <= PublicFields.MaxLabel } id && !id.Any(char.IsControl) ? id : "";

    private async Task Answer(HttpContext context, AssuranceAsk ask, AssuranceReply reply)
    {
        if (reply.Refusal is { } refusal)
        {
            var status = ApiError.FromWire(refusal.Code).Status;
            if (status == StatusCodes.Status503ServiceUnavailable) context.Response.Headers.RetryAfter = "2";
            await Detail(context, status, ApiError.FromWire(refusal.Code), refusal.Detail);
            return;
        }

        var answer = JsonNode.Parse(reply.Json!)!.AsObject();
        answer["actor"] = new JsonObject
        {
            ["subject"] = ask.Actor.Subject,
            ["tenant_id"] = ask.Actor.Tenant.Value,
            ["roles"] = new JsonArray([.. ask.Actor.Roles.Select(r => (JsonNode)JsonValue.Create(r))]),
        };
        if (reply.Replayed) context.Response.Headers[ReplayedHeader] = "true";
        await requests.Answer(context, ask.Actor.Tenant, ask.Mark, StatusCodes.Status200OK, Encoding.UTF8.GetBytes(AssuranceJson.Text(answer)));
    }

    private static string? KeyOf(HttpContext context) => context.Request.Headers[IdempotencyKey.Header] switch
    {
        { Count: 0 } => null,
        { Count: 1 } values when values[0] is { } key && IdempotencyKey.IsGood(key) => key,
        _ => throw new ContractViolationException($"{IdempotencyKey.Header} must be 1 to 255 visible ASCII characters"),
    };
}
