using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

/// <summary>Lets root on the server sign a person in without the identity provider.</summary>
internal sealed class EmergencyLoginEndpoints(RootKey rootKey, EmergencyLoginIssuer issuer, DeniedRequestAuditor audit)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/api/v1/emergency-logins", IssueAsync)
        .WithSummary("Issue an emergency login as root. The bearer token is root_key from this server's dev.json")
        .WithRequestExample("""{"person":"olga","reason":"the identity provider is down"}""")
        .ProducesErrors(ApiError.Unauthorized, ApiError.Forbidden, ApiError.NotFound)
        .WithGuard(CheckRootKey)
        .AllowAnonymous();

    private Refusal? CheckRootKey(HttpContext context)
    {
        if (rootKey.IsPresentedBy(context.Request)) return null;
        audit.RecordUnauthenticated(context);
        return Refusal.Create(ApiError.Unauthorized, "Only root on this server can issue an emergency login.");
    }

    private async Task<ApiResult<EmergencyLoginAnswer>> IssueAsync(EmergencyLoginRequest request, HttpContext context)
    {
        var order = new EmergencyLoginOrder(request.Person, request.Tenant, request.Reason, request.Hours);
        var token = EmergencyTokenValidator.GenerateToken();
        var result = await issuer.IssueAsync(
            order, AccountTokenFormat.ComputeHash(token), AuthenticatedCaller.GetClientIpAddress(context), RequestTrace.GetOrCreate(context).TraceId);
        if (result.Refusal is { } refusal) return refusal;
        context.Response.Headers.CacheControl = "no-store";
        return new EmergencyLoginAnswer(token, result.Item!);
    }
}

/// <summary>A new emergency login. The secret is shown only once.</summary>
/// <param name="Secret">The value to send as <c>Authorization: Bearer</c>.</param>
/// <param name="Login">The record that an auditor must review.</param>
internal sealed record EmergencyLoginAnswer(string Secret, BreakGlassItem Login)
{
    /// <summary>Returns only the ID, so that the secret cannot leak into logs.</summary>
    public override string ToString() => Login.BreakGlassId;
}
