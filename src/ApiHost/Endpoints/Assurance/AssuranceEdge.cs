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

/// <summary>A mutating assurance request whose body has been screened for secrets.</summary>
/// <param name="Id">The ID in the request path.</param>
/// <param name="Mark">The request's idempotency key, or null if it has none.</param>
internal sealed record AssuranceAsk(PublicFields Fields, Actor Actor, string Id, string TraceId, IdempotencyMark? Mark)
{
    /// <summary>Returns an ID for a resource that the request creates. Retries with the same idempotency key get the same ID.</summary>
    public string NewId(string prefix) => DerivedId.For(prefix, Actor.Tenant, Mark);

    /// <summary>Creates a request that holds the actor, the trace ID and the author name to record in generated documents.</summary>
    public AssuranceRequest Request() =>
        new(Actor, Fields.Label("generated_by", "The name recorded as the document's author (default: console)", "console"), TraceId);
}

/// <summary>Reads all fields of a request and returns a function that executes the request.</summary>
internal delegate Func<Task<AssuranceReply>> AssuranceReader(AssuranceAsk ask);

/// <summary>
/// Implements the HTTP conventions of the assurance API, which differ from the rest of the API. Errors have the form
/// <c>{"code", "detail"}</c>, all input is screened for secrets, and connector addresses are hidden from viewers.
/// </summary>
internal sealed class AssuranceEdge(IdempotentRequests requests)
{
    private const string ReplayedHeader = "Idempotent-Replayed";

    /// <summary>
    /// Maps an idempotent POST endpoint. The OpenAPI body schema is derived from the fields that <paramref name="read"/> reads.
    /// </summary>
    public IEndpointConventionBuilder Post(IEndpointRouteBuilder routes, string pattern, string body, AssuranceReader read, RouteDoc doc) =>
        routes.Post(pattern, context => Act(context, read), doc with { PlainErrors = true, Idempotent = true, Body = Body(body, read) });

    /// <summary>Builds the OpenAPI body description by recording the fields that <paramref name="read"/> reads.</summary>
    public static BodyDoc Body(string name, AssuranceReader read) =>
        new(name, () => PublicFields.Shape(fields => read(new(fields, Actor.System(new("nobody")), "id", "", null))));

    /// <summary>
    /// Reads the body, screens it for secrets, executes the request, and writes the result or an error response (400, 404 or 422).
    /// </summary>
    /// <param name="read">Reads all fields. The function that it returns runs only if the body has no unknown fields.</param>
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

    /// <summary>
    /// Writes the JSON document that <paramref name="read"/> returns. Responds with 400 for an invalid query and 404 if the document is
    /// null.
    /// </summary>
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

    /// <summary>
    /// Hides connector addresses in the document if the caller is only a viewer. All other roles work with connectors and see the
    /// addresses.
    /// </summary>
    private static string Shown(HttpContext context, string json)
    {
        if (Caller.Of(context).Actor.Roles.Any(r => r != Roles.Viewer && Roles.All.Contains(r))) return json;
        var document = JsonNode.Parse(json)!;
        PublicScreen.HideAddresses(document);
        return AssuranceJson.Text(document);
    }

    /// <summary>Reads the body as a JSON object. Returns null after writing a 413, 415 or 422 response.</summary>
    public static ValueTask<JsonBody?> Body(HttpContext context, bool optional) =>
        RequestBody.Object(context, optional, static (context, code, detail) =>
            Detail(context, code == ApiError.MalformedBody ? StatusCodes.Status422UnprocessableEntity : code.Status, code, detail)
        );

    /// <summary>Writes a 400 response for a request that violates the assurance contract.</summary>
    public static Task Wrong(HttpContext context, ContractViolationException violation) =>
        Detail(context, StatusCodes.Status400BadRequest, ApiError.ValidationFailed, violation.Message);

    /// <summary>Writes an error in the assurance API's format, with the same stable error code that the other endpoints use.</summary>
    private static Task Detail(HttpContext context, int status, ApiError code, string text) => Http.Answer.Json(context, status, json =>
    {
        json.WriteStartObject();
        json.WriteString("code", code);
        json.WriteString("detail", text);
        json.WriteEndObject();
    });

    /// <summary>Returns the ID in the request path. An invalid ID becomes an empty string, which matches no resource.</summary>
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
