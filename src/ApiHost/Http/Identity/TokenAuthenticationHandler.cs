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
    IOptionsMonitor<AuthenticationSchemeOptions> options, UrlEncoder encoder, TokenValidator tokens, EdgeAudit audit)
    : AuthenticationHandler<AuthenticationSchemeOptions>(options, NullLoggerFactory.Instance, encoder)
{
    public const string SchemeName = "token";

    private TokenFault? _fault;

    /// <summary>Returns the bearer token, or null unless the request has exactly one <c>Authorization: Bearer</c> header.</summary>
    public static string? ReadBearerToken(HttpRequest request)
    {
        var header = request.Headers.Authorization;
        if (header.Count != 1 || header[0] is not { } value || !value.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase)) return null;
        return value[7..].Trim();
    }

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        var (caller, fault) = await tokens.ValidateAsync(ReadBearerToken(Request) ?? DashboardCookie.Token(Context), Context.RequestAborted);
        _fault = fault;
        if (caller is not null) return AuthenticateResult.Success(new AuthenticationTicket(caller.ToPrincipal(), SchemeName));
        return fault is null ? AuthenticateResult.NoResult() : AuthenticateResult.Fail("The token was rejected.");
    }

    protected override async Task HandleChallengeAsync(AuthenticationProperties properties)
    {
        await HandleAuthenticateOnceAsync();
        if (_fault?.Account is { } account)
        {
            await audit.Forbidden(Context, account, _fault.Code);
            await ProblemAnswer.Write(Context, _fault.Code, _fault.Problem);
            return;
        }

        audit.Unauthorized(Context);
        var reason = _fault is null ? "" : $" The token was rejected: {_fault}.";
        await ProblemAnswer.Write(Context, ApiError.Unauthorized, "Send a valid token: Authorization: Bearer <token>." + reason);
    }
}
