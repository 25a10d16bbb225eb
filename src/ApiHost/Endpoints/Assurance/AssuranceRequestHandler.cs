using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>A mutating assurance request whose body has been screened for secrets.</summary>
/// <param name="Id">The ID in the request path.</param>
/// <param name="Idempotency">The request's idempotency key, or null if it has none.</param>
internal sealed record AssuranceRequestContext(PublicFieldReader Fields, Actor Actor, string Id, string TraceId, IdempotencyMark? Idempotency)
{
    /// <summary>Returns an ID for a resource that the request creates. Retries with the same idempotency key get the same ID.</summary>
    public string DeriveResourceId(string prefix) => IdempotentIdGenerator.GenerateId(prefix, Actor.Tenant, Idempotency);

    /// <summary>Creates a request that holds the actor, the trace ID and the author name to record in generated documents.</summary>
    public AssuranceRequest ToAssuranceRequest() =>
        new(Actor, Fields.ReadLabel("generated_by", "The name recorded as the document's author (default: console)", "console"), TraceId);
}

/// <summary>Reads all fields of a request and returns a function that executes the request.</summary>
internal delegate Func<Task<AssuranceReply>> AssuranceRequestBinder(AssuranceRequestContext request);

/// <summary>
/// Implements the HTTP conventions of the assurance API, which differ from the rest of the API. Errors have the form
/// <c>{"code", "detail"}</c>, all input is screened for secrets, and connector addresses are hidden from viewers.
/// </summary>
internal sealed class AssuranceRequestHandler(IdempotentRequestExecutor idempotentRequests)
{
    private const string ReplayedHeader = "Idempotent-Replayed";

    /// <summary>
    /// Maps an idempotent POST endpoint. The OpenAPI body schema is derived from the fields that <paramref name="binder"/> reads.
    /// </summary>
    public IEndpointConventionBuilder MapPost(IEndpointRouteBuilder routes, string pattern, string schemaName, AssuranceRequestBinder binder) =>
        routes.MapPost(pattern, context => HandleCommandAsync(context, binder))
            .WithPlainErrors()
            .WithIdempotencyKey()
            .AcceptsSchema(schemaName, () => BuildShape(binder));

    /// <summary>Describes a body by recording the fields that <paramref name="binder"/> reads.</summary>
    public static ObjectShape BuildShape(AssuranceRequestBinder binder) =>
        PublicFieldReader.BuildShape(fields => binder(new(fields, Actor.ForSystem(new("nobody")), "id", "", null)));

    /// <summary>
    /// Reads the body, screens it for secrets, executes the request, and writes the result or an error response (400, 404 or 422).
    /// </summary>
    /// <param name="binder">Reads all fields. The function that it returns runs only if the body has no unknown fields.</param>
    public async Task HandleCommandAsync(HttpContext context, AssuranceRequestBinder binder)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await ReadBodyOrWriteErrorAsync(context, optional: true);
        if (body is null) return;
        try
        {
            var secretError = SensitiveDataGuard.FindViolationInBody(body.RootElement);
            if (secretError is not null) throw new ContractViolationException(secretError);
            var idempotency = ReadIdempotencyKey(context) is { } key
                ? new IdempotencyMark(key, RequestDigest.Compute(body.RootElement), $"{context.Request.Method} {context.Request.Path}")
                : null;
            var request = new AssuranceRequestContext(
                new(body.RootElement), actor, GetRouteId(context), RequestTrace.GetOrCreate(context).TraceId, idempotency);
            var execute = binder(request);
            request.Fields.ThrowIfUnknownFields();
            await idempotentRequests.ExecuteOrReplayAsync(context, actor.Tenant, idempotency, checkStoreFirst: true, async _ =>
            {
                await WriteReplyAsync(context, request, await execute());
                return true;
            });
        }
        catch (ContractViolationException e)
        {
            await WriteContractViolationAsync(context, e);
        }
    }

    /// <summary>
    /// Writes the JSON document that <paramref name="loadDocument"/> returns. Responds with 400 for an invalid query and 404 if the document is
    /// null.
    /// </summary>
    public static async Task HandleQueryAsync(HttpContext context, Func<AssuranceQueryReader, TenantId, Task<string?>> loadDocument)
    {
        try
        {
            var query = new AssuranceQueryReader(context);
            var json = await loadDocument(query, AuthenticatedCaller.FromContext(context).Actor.Tenant);
            query.ThrowIfUnknownParameters();
            if (json is not null)
                await Http.ApiResponseWriter.WriteBytesAsync(
                    context, StatusCodes.Status200OK, "application/json", Encoding.UTF8.GetBytes(RedactForViewer(context, json)));
            else
                await WriteErrorAsync(context, StatusCodes.Status404NotFound, ApiError.NotFound, "The resource was not found.");
        }
        catch (ContractViolationException e)
        {
            await WriteContractViolationAsync(context, e);
        }
    }

    /// <summary>
    /// Hides connector addresses in the document if the caller is only a viewer. All other roles work with connectors and see the
    /// addresses.
    /// </summary>
    private static string RedactForViewer(HttpContext context, string json)
    {
        if (AuthenticatedCaller.FromContext(context).Actor.Roles.Any(r => r != Roles.Viewer && Roles.All.Contains(r))) return json;
        var document = JsonNode.Parse(json)!;
        SensitiveDataGuard.RedactProviderAddresses(document);
        return AssuranceJsonSerializer.Serialize(document);
    }

    /// <summary>Reads the body as a JSON object. Returns null after writing a 413, 415 or 422 response.</summary>
    public static ValueTask<JsonDocument?> ReadBodyOrWriteErrorAsync(HttpContext context, bool optional) =>
        RequestBodyReader.ReadJsonDocumentAsync(context, optional, static (context, code, detail) =>
            WriteErrorAsync(context, code == ApiError.MalformedBody ? StatusCodes.Status422UnprocessableEntity : code.Status, code, detail)
        );

    /// <summary>Writes a 400 response for a request that violates the assurance contract.</summary>
    public static Task WriteContractViolationAsync(HttpContext context, ContractViolationException violation) =>
        WriteErrorAsync(context, StatusCodes.Status400BadRequest, ApiError.ValidationFailed, violation.Message);

    /// <summary>Writes an error in the assurance API's format, with the same stable error code that the other endpoints use.</summary>
    private static Task WriteErrorAsync(HttpContext context, int status, ApiError code, string detail) =>
        Http.ApiResponseWriter.WriteJsonAsync(context, status, json =>
    {
        json.WriteStartObject();
        json.WriteString("code", code);
        json.WriteString("detail", detail);
        json.WriteEndObject();
    });

    /// <summary>Returns the ID in the request path. An invalid ID becomes an empty string, which matches no resource.</summary>
    public static string GetRouteId(HttpContext context) =>
        context.Request.RouteValues["id"] is string { Length: <= PublicFieldReader.MaxLabelLength } id && !id.Any(char.IsControl) ? id : "";

    private async Task WriteReplyAsync(HttpContext context, AssuranceRequestContext request, AssuranceReply reply)
    {
        if (reply.Refusal is { } refusal)
        {
            var status = ApiError.FromWire(refusal.Code).Status;
            if (status == StatusCodes.Status503ServiceUnavailable) context.Response.Headers.RetryAfter = "2";
            await WriteErrorAsync(context, status, ApiError.FromWire(refusal.Code), refusal.Detail);
            return;
        }

        var response = JsonNode.Parse(reply.Json!)!.AsObject();
        response["actor"] = new JsonObject
        {
            ["subject"] = request.Actor.Subject,
            ["tenant_id"] = request.Actor.Tenant.Value,
            ["roles"] = new JsonArray([.. request.Actor.Roles.Select(r => (JsonNode)JsonValue.Create(r))]),
        };
        if (reply.Replayed) context.Response.Headers[ReplayedHeader] = "true";
        await idempotentRequests.StoreAndWriteResponseAsync(context, request.Actor.Tenant, request.Idempotency, StatusCodes.Status200OK,
            Encoding.UTF8.GetBytes(AssuranceJsonSerializer.Serialize(response)));
    }

    private static string? ReadIdempotencyKey(HttpContext context) => context.Request.Headers[IdempotencyKeyReader.HeaderName] switch
    {
        { Count: 0 } => null,
        { Count: 1 } values when values[0] is { } key && IdempotencyKeyReader.IsValidKey(key) => key,
        _ => throw new ContractViolationException($"{IdempotencyKeyReader.HeaderName} must be 1 to 255 visible ASCII characters"),
    };
}
