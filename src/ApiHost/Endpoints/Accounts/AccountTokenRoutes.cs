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
/// Admin endpoints that create, rotate and revoke service account tokens. A token's value appears only in the response that creates it.
/// </summary>
internal sealed class AccountTokenRoutes(AccountEditor editor, WallClock clock)
{
    private const int LongestOverlap = 7 * 24 * 60;
    private const int DefaultOverlap = 60;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/accounts/{id}/tokens").RequireAuthorization(AccessPolicies.Admin);
        group.Post(
            "",
            Create,
            new RouteDoc("Create a service account token. The token value is returned only once")
            {
                Status = 201,
                Answer = typeof(NewTokenAnswer),
                Body = new("TokenRequest", body => AccountBody.TokenEnd(body, clock.Time.GetUtcNow())),
                BodyExample = "{}",
                Codes = [ApiError.TooManyTokens],
            }
        );
        group.Post(
            "/{token}/rotate",
            Rotate,
            new RouteDoc("Rotate a token. The old token expires after a grace period")
            {
                Status = 201,
                Answer = typeof(NewTokenAnswer),
                Body = new("TokenRotation", body => Successor(body)),
                BodyExample = """{"overlap_minutes":60}""",
                Codes = [ApiError.TooManyTokens, ApiError.TokenEnded],
            }
        );
        group.Delete("/{token}", Revoke, new RouteDoc("Revoke a token. Runs that were started with it are not affected") { Answer = typeof(ServiceAccount) });
    }

    private async Task Create(HttpContext context)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var end = AccountBody.TokenEnd(body, clock.Time.GetUtcNow());
        if (!await body.IsGood(context)) return;
        await Write(context, await editor.CreateToken(Named.NameOf(context), end, Named.AuthorOf(context)));
    }

    private async Task Rotate(HttpContext context)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var (end, overlap) = Successor(body);
        if (!await body.IsGood(context))
            return;
        await Write(
            context,
            await editor.RotateToken(Named.NameOf(context), TokenOf(context), end, overlap, Named.AuthorOf(context))
        );
    }

    private (DateTimeOffset End, TimeSpan Overlap) Successor(JsonBody body) => (
        AccountBody.TokenEnd(body, clock.Time.GetUtcNow()),
        TimeSpan.FromMinutes(
            body.Integer("overlap_minutes", "How long the old token remains valid, in minutes (default: 60)", 0, LongestOverlap) ?? DefaultOverlap));

    private async Task Revoke(HttpContext context) =>
        await Named.Write(
            context,
            await editor.RevokeToken(Named.NameOf(context), TokenOf(context), Named.AuthorOf(context))
        );

    private static string TokenOf(HttpContext context) => context.Request.RouteValues["token"] as string ?? "";

    private static Task Write(HttpContext context, Edit<ServiceAccount> edit)
    {
        if (edit.Item is not { } account) return ProblemAnswer.Write(context, edit.Refusal!);
        context.Response.Headers.CacheControl = "no-store";
        var made = account.Tokens[0];
        return Answer.Json(context, StatusCodes.Status201Created, new NewTokenAnswer(edit.Secret!, made.Id, made.ExpiresAt, account));
    }
}
