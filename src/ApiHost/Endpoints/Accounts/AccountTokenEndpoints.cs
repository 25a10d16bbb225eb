using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
    private const int MaxOverlapMinutes = 7 * 24 * 60;
    private const int DefaultOverlapMinutes = 60;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/accounts/{id}/tokens").RequireAuthorization(AccessPolicies.Admin);
        group.MapPost(
            "",
            CreateTokenAsync,
            new RouteDoc("Create a service account token. The token value is returned only once")
            {
                Status = 201,
                ResponseType = typeof(NewTokenAnswer),
                Body = new("TokenRequest", body => AccountRequestParser.ReadTokenExpiry(body, clock.Time.GetUtcNow())),
                BodyExample = "{}",
                ErrorCodes = [ApiError.TooManyTokens],
            }
        );
        group.MapPost(
            "/{token}/rotate",
            RotateTokenAsync,
            new RouteDoc("Rotate a token. The old token expires after a grace period")
            {
                Status = 201,
                ResponseType = typeof(NewTokenAnswer),
                Body = new("TokenRotation", body => ReadRotationRequest(body)),
                BodyExample = """{"overlap_minutes":60}""",
                ErrorCodes = [ApiError.TooManyTokens, ApiError.TokenEnded],
            }
        );
        group.MapDelete("/{token}", RevokeTokenAsync,
            new RouteDoc("Revoke a token. Runs that were started with it are not affected") { ResponseType = typeof(ServiceAccount) });
        MapAuditorsToken(routes.MapGroup("/api/v1/audit/token").RequireAuthorization(AccessPolicies.HumanAuditor));
    }

    private void MapAuditorsToken(RouteGroupBuilder group)
    {
        group.MapTypedPost("", IssueAuditTokenAsync, new RouteDoc("Create a read-only auditor's token for your scripts, and revoke your earlier one")
        {
            Status = 201,
            Body = new("TokenRequest", body => AccountRequestParser.ReadTokenExpiry(body, clock.Time.GetUtcNow())),
            BodyExample = "{}",
            ErrorCodes = [ApiError.AccountsFull, ApiError.AccountDisabled],
        });
        group.MapTypedDelete("", RevokeAuditTokenAsync, new RouteDoc("Revoke your auditor's token"));
    }

    private async Task<ApiResult<NewTokenAnswer>> IssueAuditTokenAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return ApiResult<NewTokenAnswer>.ProblemWritten;
        var expiresAt = AccountRequestParser.ReadTokenExpiry(body, clock.Time.GetUtcNow());
        if (!await body.ValidateOrWriteProblemAsync(context)) return ApiResult<NewTokenAnswer>.ProblemWritten;
        var edit = await editor.IssueAuditTokenAsync(expiresAt, NamedResourceHelper.GetAuthor(context));
        if (edit.Item is not { } account) return edit.Refusal!;
        context.Response.Headers.CacheControl = "no-store";
        return new NewTokenAnswer(edit.Secret!, account.Tokens[0].Id, account.Tokens[0].ExpiresAt, account);
    }

    private async Task<ApiResult<ServiceAccount>> RevokeAuditTokenAsync(HttpContext context)
    {
        var edit = await editor.RevokeAuditTokenAsync(NamedResourceHelper.GetAuthor(context));
        return new() { Body = edit.Item, Refusal = edit.Refusal };
    }

    private async Task CreateTokenAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var expiresAt = AccountRequestParser.ReadTokenExpiry(body, clock.Time.GetUtcNow());
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        await WriteNewTokenResponseAsync(
            context, await editor.CreateTokenAsync(NamedResourceHelper.GetResourceName(context), expiresAt, NamedResourceHelper.GetAuthor(context)));
    }

    private async Task RotateTokenAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var (expiresAt, overlap) = ReadRotationRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context))
            return;
        await WriteNewTokenResponseAsync(
            context,
            await editor.RotateTokenAsync(
                NamedResourceHelper.GetResourceName(context), GetTokenId(context), expiresAt, overlap, NamedResourceHelper.GetAuthor(context))
        );
    }

    private (DateTimeOffset End, TimeSpan Overlap) ReadRotationRequest(JsonBody body) => (
        AccountRequestParser.ReadTokenExpiry(body, clock.Time.GetUtcNow()),
        TimeSpan.FromMinutes(
            body.ReadInt32("overlap_minutes", "How long the old token remains valid, in minutes (default: 60)", 0, MaxOverlapMinutes)
                ?? DefaultOverlapMinutes));

    private async Task RevokeTokenAsync(HttpContext context) =>
        await NamedResourceHelper.WriteEditResultAsync(
            context,
            await editor.RevokeTokenAsync(NamedResourceHelper.GetResourceName(context), GetTokenId(context), NamedResourceHelper.GetAuthor(context))
        );

    private static string GetTokenId(HttpContext context) => context.Request.RouteValues["token"] as string ?? "";

    private static Task WriteNewTokenResponseAsync(HttpContext context, EditResult<ServiceAccount> edit)
    {
        if (edit.Item is not { } account)
            return ProblemResponseWriter.WriteAsync(context, edit.Refusal!);
        context.Response.Headers.CacheControl = "no-store";
        var newToken = account.Tokens[0];
        return ApiResponseWriter.WriteJsonAsync(
            context, StatusCodes.Status201Created, new NewTokenAnswer(edit.Secret!, newToken.Id, newToken.ExpiresAt, account));
    }
}
