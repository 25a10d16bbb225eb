using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Endpoints that create, rotate and revoke service account tokens. A token's value appears only in the response that creates it.
/// </summary>
internal sealed class AccountTokenEndpoints(ServiceAccountEditor editor, WallClock clock)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/accounts/{id}/tokens").RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("", CreateAsync)
            .WithSummary("Create a service account token. The token value is returned only once")
            .WithRequestExample("{}")
            .AllowEmptyBody()
            .WithStatus(201)
            .ProducesErrors(ApiError.TooManyTokens);
        group.MapPost("/{token}/rotate", RotateAsync)
            .WithSummary("Rotate a token. The old token expires after a grace period")
            .WithRequestExample("""{"overlap_minutes":60}""")
            .AllowEmptyBody()
            .WithStatus(201)
            .ProducesErrors(ApiError.TooManyTokens, ApiError.TokenEnded);
        group.MapDelete("/{token}", RevokeAsync).WithSummary("Revoke a token. Runs that were started with it are not affected");

        var audit = routes.MapGroup("/api/v1/audit/token").RequireAuthorization(AccessPolicies.HumanAuditor);
        audit.MapPost("", IssueAuditTokenAsync)
            .WithSummary("Create a read-only auditor's token for your scripts, and revoke your earlier one")
            .WithRequestExample("{}")
            .AllowEmptyBody()
            .WithStatus(201)
            .ProducesErrors(ApiError.AccountsFull, ApiError.AccountDisabled);
        audit.MapDelete("", RevokeAuditTokenAsync).WithSummary("Revoke your auditor's token");
    }

    private async Task<ApiResult<NewTokenAnswer>> CreateAsync(string id, TokenRequest request, ApiCaller caller, HttpResponse response) =>
        ToAnswer(response, await editor.CreateTokenAsync(id, request.GetExpiry(clock), caller.ToAuthor()));

    private async Task<ApiResult<NewTokenAnswer>> RotateAsync(string id, string token, TokenRotation request, ApiCaller caller, HttpResponse response)
    {
        var overlap = TimeSpan.FromMinutes(request.OverlapMinutes);
        return ToAnswer(response, await editor.RotateTokenAsync(id, token, request.GetExpiry(clock), overlap, caller.ToAuthor()));
    }

    private async Task<ApiResult<ServiceAccount>> RevokeAsync(string id, string token, ApiCaller caller) =>
        ApiResults.From(await editor.RevokeTokenAsync(id, token, caller.ToAuthor()));

    private async Task<ApiResult<NewTokenAnswer>> IssueAuditTokenAsync(TokenRequest request, ApiCaller caller, HttpResponse response) =>
        ToAnswer(response, await editor.IssueAuditTokenAsync(request.GetExpiry(clock), caller.ToAuthor()));

    private async Task<ApiResult<ServiceAccount>> RevokeAuditTokenAsync(ApiCaller caller) =>
        ApiResults.From(await editor.RevokeAuditTokenAsync(caller.ToAuthor()));

    private static ApiResult<NewTokenAnswer> ToAnswer(HttpResponse response, EditResult<ServiceAccount> edit)
    {
        if (edit.Item is not { } account) return edit.Refusal!;
        response.Headers.CacheControl = "no-store";
        var newToken = account.Tokens[0];
        return new NewTokenAnswer(edit.Secret!, newToken.Id, newToken.ExpiresAt, account);
    }
}
