using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Applies the caller's rate limit before authorization, so that denied requests also count. Sets <see cref="HttpContext.User"/>. The
/// authorization middleware handles missing and invalid tokens.
/// </summary>
internal sealed class RateLimitMiddleware(RequestDelegate next, DeniedRequestAuditor audit)
{
    public async Task InvokeAsync(HttpContext context)
    {
        var requiresToken = context.GetEndpoint()?.Metadata.GetMetadata<AuthorizationPolicy>()?.AuthenticationSchemes.Count > 0;
        var principal = requiresToken ? (await context.AuthenticateAsync(TokenAuthenticationHandler.SchemeName)).Principal : null;
        if (principal is not null) context.User = principal;

        if (principal?.FindCaller() is { } caller && !caller.RateLimiter.TryAcquire(out var retryAfterSeconds))
        {
            context.Response.Headers.RetryAfter = retryAfterSeconds.ToString(CultureInfo.InvariantCulture);
            audit.RecordRateLimited(context, caller.Actor);
            await ProblemResponseWriter.WriteAsync(context, ApiError.RateLimited, "You have exceeded the request rate limit.");
            return;
        }

        await next(context);
    }
}
