using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Assurance;
using Cavra.Actors.Identity;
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
/// Maps the assurance commands. Their bodies are screened for secrets and read with <see cref="PublicFieldReader"/>, because the contract
/// has its own rules for values (docs/adr/0023-minimal-apis.md).
/// </summary>
internal sealed class AssuranceRequestHandler(IdempotentRequestExecutor idempotentRequests)
{
    private const string ReplayedHeader = "Idempotent-Replayed";

    public RouteHandlerBuilder MapPost(IEndpointRouteBuilder routes, string pattern, string schemaName, AssuranceRequestBinder binder) =>
        DescribeBody(routes.MapPost(pattern, CreateHandler(binder)), schemaName, binder).WithIdempotencyKey();

    public RouteHandlerBuilder MapPut(IEndpointRouteBuilder routes, string pattern, string schemaName, AssuranceRequestBinder binder) =>
        DescribeBody(routes.MapPut(pattern, CreateHandler(binder)), schemaName, binder);

    /// <summary>Replaces an invalid ID from a request path with an empty string, which matches no resource.</summary>
    public static string SanitizeId(string? id) => id is { Length: <= PublicFieldReader.MaxLabelLength } && !id.Any(char.IsControl) ? id : "";

    /// <summary>Derives the body's schema from the fields that <paramref name="binder"/> reads.</summary>
    private static RouteHandlerBuilder DescribeBody(RouteHandlerBuilder route, string schemaName, AssuranceRequestBinder binder) => route
        .WithPlainErrors()
        .AllowEmptyBody()
        .AcceptsSchema(schemaName, () => PublicFieldReader.BuildShape(fields => binder(new(fields, Actor.ForSystem(new("nobody")), "id", "", null))));

    private Func<JsonElement, ApiCaller, HttpContext, Task<IResult>> CreateHandler(AssuranceRequestBinder binder) =>
        (body, caller, context) => HandleAsync(body, caller, context, binder);

    private async Task<IResult> HandleAsync(JsonElement body, ApiCaller caller, HttpContext context, AssuranceRequestBinder binder)
    {
        if (SensitiveDataGuard.FindViolationInBody(body) is { } secretError) return new PlainError(ApiError.ValidationFailed, secretError);
        var errors = new FieldErrors();
        var idempotency = IdempotencyKeyReader.ReadMark(context, body, errors);
        if (errors.HasErrors) return PlainError.FromFieldErrors(errors);
        context.Features.Set(idempotency);
        try
        {
            var id = SanitizeId(context.GetRouteValue("id") as string);
            var request = new AssuranceRequestContext(new(body), caller.Actor, id, caller.TraceId, idempotency);
            var execute = binder(request);
            request.Fields.ThrowIfUnknownFields();
            var result = await idempotentRequests.ExecuteAsync<JsonNode>(context, async () => ToResult(await execute(), caller.Actor, context));
            if (result.Refusal is { } refusal) return new PlainError(ApiError.FromWire(refusal.Code), refusal.Detail);
            return result;
        }
        catch (ContractViolationException e)
        {
            return new PlainError(ApiError.ValidationFailed, e.Message);
        }
    }

    private static ApiResult<JsonNode> ToResult(AssuranceReply reply, Actor actor, HttpContext context)
    {
        if (reply.Refusal is { } refusal) return refusal;
        var response = JsonNode.Parse(reply.Json!)!;
        response["actor"] = new JsonObject
        {
            ["subject"] = actor.Subject,
            ["tenant_id"] = actor.Tenant.Value,
            ["roles"] = new JsonArray([.. actor.Roles.Select(r => (JsonNode)JsonValue.Create(r))]),
        };
        if (reply.Replayed) context.Response.Headers[ReplayedHeader] = "true";
        return response;
    }
}
