using System.Text.Encodings.Web;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>Authenticates a request with a token from the identity provider or a service account token.</summary>
/// <remarks>
/// The base class gets a null logger, because it would log every rejected request. <see cref="TokenValidator"/> logs rejections at a
/// limited rate.
/// </remarks>
internal sealed class TokenAuthenticationHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options, UrlEncoder encoder, TokenValidator tokens, DeniedRequestAuditor audit)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, NullLoggerFactory.Instance, encoder)
{
    public const string SchemeName = "token";

    private TokenValidationError? _tokenError;

    /// <summary>Returns the bearer token, or null unless the request has exactly one <c>Authorization: Bearer</c> header.</summary>
    public static string? ReadBearerToken(HttpRequest request)
    {
        var header = request.Headers.Authorization;
        if (header.Count != 1 || header[0] is not { } value || !value.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase))
            return null;
        return value[7..].Trim();
    }

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        var (caller, fault) = await tokens.ValidateAsync(
            ReadBearerToken(Request) ?? DashboardCookieManager.GetDashboardToken(Context), Context.RequestAborted);
        _tokenError = fault;
        if (caller is not null) return AuthenticateResult.Success(new AuthenticationTicket(caller.ToPrincipal(), SchemeName));
        return fault is null ? AuthenticateResult.NoResult() : AuthenticateResult.Fail("The token was rejected.");
    }

    protected override async Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        await HandleAuthenticateOnceAsync();
        if (_tokenError?.Account is { } account)
        {
            await audit.RecordForbiddenAsync(Context, account, _tokenError.Code);
            await ProblemResponseWriter.WriteAsync(Context, _tokenError.Code, _tokenError.Problem);
            return;
        }

        audit.RecordUnauthenticated(Context);
        var reason = _tokenError is null ? "" : $" The token was rejected: {_tokenError}.";
        var refusal = Refusal.Create(ApiError.Unauthorized, "Send a valid token: Authorization: Bearer <token>." + reason);
        await ProblemResponseWriter.WriteAsync(Context, refusal.WithCause(_tokenError?.ToCause()));
    }
}
