using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Mcp;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>
/// Writes RFC 9457 problem details with this API's extension members: <c>code</c>, <c>trace_id</c>, <c>next_step</c>, <c>errors</c>,
/// <c>rules</c>, <c>cause</c> and <c>problems</c>.
/// </summary>
internal static class ProblemResponseWriter
{
    private const int RetryAfterSeconds = 2;

    // These members are integers in the response, although a refusal stores them as strings.
    private static readonly ImmutableArray<string> IntegerMembers = ["session_id", "step_number", "current_step", "held_by_session", "version"];

    public static Task WriteAsync(HttpContext context, ApiError code, string detail) => WriteAsync(context, Refusal.Create(code, detail));

    /// <summary>Writes a 400 response for one invalid field.</summary>
    public static Task WriteValidationErrorAsync(HttpContext context, string field, string message) =>
        WriteAsync(context, FieldErrors.Refuse(field, message));

    /// <summary>Writes a refusal as a problem response. A 403 is recorded in the audit log before the response is sent.</summary>
    public static async Task WriteAsync(HttpContext context, Refusal refusal, ImmutableArray<RunbookProblem> problems = default)
    {
        var status = ApiError.FromWire(refusal.Code).Status;
        if (status == StatusCodes.Status403Forbidden && context.Features.Get<AuthenticatedCaller>() is { } caller)
            await context.RequestServices.GetRequiredService<DeniedRequestAuditor>().RecordEndpointRefusalAsync(context, caller.Actor, refusal);
        context.Features.Set(refusal);
        if (status is 429 or 503 && context.Response.Headers.RetryAfter.Count == 0)
            context.Response.Headers.RetryAfter = RetryAfterSeconds.ToString(CultureInfo.InvariantCulture);
        if (status == 401)
            context.Response.Headers.WWWAuthenticate =
                context.RequestServices?.GetService<AiAgentSignInEndpoints>()?.GetChallengeHeader(context.Request) ?? "Bearer";
        context.Response.Headers.Link = $"<{context.Request.PathBase}/docs/reference/http-api.html#errors>; rel=\"help\"";
        await ApiResponseWriter.WriteJsonWithContentTypeAsync(
            context, status, "application/problem+json", json => WriteProblemJson(json, context, status, refusal, problems));
    }

    private static void WriteProblemJson(
        Utf8JsonWriter json, HttpContext context, int status, Refusal refusal, ImmutableArray<RunbookProblem> problems)
    {
        json.WriteStartObject();
        json.WriteString("type", "urn:cavra:problem:" + refusal.Code);
        json.WriteString("title", ApiError.FromWire(refusal.Code).Title);
        json.WriteNumber("status", status);
        json.WriteString("detail", refusal.Detail);
        json.WriteString("code", refusal.Code);
        json.WriteString("trace_id", RequestTrace.GetOrCreate(context).TraceId);
        if (ApiNextSteps.ForHttp(refusal) is { } nextStep) json.WriteString("next_step", nextStep);
        if (status == 400 || refusal.Errors.Count > 0) WriteFieldErrors(json, refusal);
        if (!refusal.Rules.IsDefaultOrEmpty)
        {
            json.WritePropertyName("rules");
            JsonSerializer.Serialize(json, refusal.Rules, ApiJsonTypeCache<ImmutableArray<RuleHit>>.TypeInfo);
        }

        if (refusal.Cause is { } cause)
        {
            json.WritePropertyName("cause");
            JsonSerializer.Serialize(json, cause, ApiJsonTypeCache<RefusalCause>.TypeInfo);
        }

        if (!problems.IsDefaultOrEmpty)
        {
            json.WritePropertyName("problems");
            JsonSerializer.Serialize(json, problems, ApiJsonTypeCache<ImmutableArray<RunbookProblem>>.TypeInfo);
        }

        foreach (var (name, value) in refusal.Extra)
        {
            if (IntegerMembers.Contains(name) && long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
                json.WriteNumber(name, number);
            else
                json.WriteString(name, value);
        }

        json.WriteEndObject();
    }

    private static void WriteFieldErrors(Utf8JsonWriter json, Refusal refusal)
    {
        json.WriteStartObject("errors");
        foreach (var (field, messages) in refusal.Errors)
        {
            json.WriteStartArray(field);
            foreach (var message in messages) json.WriteStringValue(message);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }
}
