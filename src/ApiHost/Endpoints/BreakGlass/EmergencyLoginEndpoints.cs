using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

/// <summary>Lets root on the server sign a person in without the identity provider.</summary>
internal sealed class EmergencyLoginEndpoints(RootKey rootKey, EmergencyLoginIssuer issuer, DeniedRequestAuditor audit)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapTypedPost(
        "/api/v1/emergency-logins",
        IssueAsync,
        new RouteDoc("Issue an emergency login as root. The bearer token is root_key from this server's dev.json")
        {
            Body = new("EmergencyLoginRequest", static body => ReadOrder(body)),
            BodyExample = """{"person":"olga","reason":"the identity provider is down"}""",
            ErrorCodes = [ApiError.Unauthorized, ApiError.Forbidden, ApiError.NotFound],
        }).AllowAnonymous();

    private async Task<ApiResult<EmergencyLoginAnswer>> IssueAsync(HttpContext context)
    {
        if (!rootKey.IsPresentedBy(context.Request))
        {
            audit.RecordUnauthenticated(context);
            return Refusal.Create(ApiError.Unauthorized, "Only root on this server can issue an emergency login.");
        }

        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return ApiResult<EmergencyLoginAnswer>.ProblemWritten;
        var order = ReadOrder(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<EmergencyLoginAnswer>.ProblemWritten;

        var token = EmergencyTokenValidator.GenerateToken();
        var result = await issuer.IssueAsync(
            order, AccountTokenFormat.ComputeHash(token), AuthenticatedCaller.GetClientIpAddress(context), RequestTrace.GetOrCreate(context).TraceId);
        if (result.Refusal is { } refusal) return refusal;
        context.Response.Headers.CacheControl = "no-store";
        return new EmergencyLoginAnswer(token, result.Item!);
    }

    private static EmergencyLoginOrder ReadOrder(JsonBody body) => new(
        body.ReadName("person", "The person's subject", 200, required: true) ?? "",
        body.ReadName("tenant", "The person's tenant, if several have this subject", 200),
        body.ReadMaskedString("reason", "The reason", 2000, required: true) ?? "",
        body.ReadInt32("hours", "Duration in hours (default: 1)", 1, 4) ?? 1);
}

/// <summary>A new emergency login. The secret is shown only once.</summary>
/// <param name="Secret">The value to send as <c>Authorization: Bearer</c>.</param>
/// <param name="Login">The record that an auditor must review.</param>
internal sealed record EmergencyLoginAnswer(string Secret, BreakGlassItem Login)
{
    /// <summary>Returns only the ID, so that the secret cannot leak into logs.</summary>
    public override string ToString() => Login.BreakGlassId;
}
