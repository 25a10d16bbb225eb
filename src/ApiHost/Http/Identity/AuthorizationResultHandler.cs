using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Makes the caller available to the endpoint if authorization succeeded. Otherwise, audits the denial and writes a problem response.
/// </summary>
internal sealed class AuthorizationResultHandler(DeniedRequestAuditor audit) : IAuthorizationMiddlewareResultHandler
{
    public async Task HandleAsync(RequestDelegate next, HttpContext context, AuthorizationPolicy policy, PolicyAuthorizationResult authorizeResult)
    {
        var caller = context.User.FindCaller();
        if (authorizeResult.Succeeded)
        {
            // Set the caller only on success. ProblemResponseWriter audits every 403 response to a request that has a caller, which would
            // duplicate the audit entry below.
            if (caller is not null) context.Features.Set(caller);
            await next(context);
            return;
        }

        if (authorizeResult.Challenged && policy.AuthenticationSchemes.Count > 0)
        {
            await context.ChallengeAsync(TokenAuthenticationHandler.SchemeName);
            return;
        }

        var refusal = AccessDeniedReason.ToRefusal(authorizeResult.AuthorizationFailure);
        if (caller is not null) await audit.RecordForbiddenAsync(context, caller.Actor, refusal.Code);
        await ProblemResponseWriter.WriteAsync(context, refusal);
    }
}
