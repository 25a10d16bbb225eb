using System.Security.Claims;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>The identity of an authenticated request. Roles and the tenant are read from <see cref="Caller"/>, not from claims.</summary>
internal sealed class CallerIdentity(AuthenticatedCaller caller) : ClaimsIdentity(TokenAuthenticationHandler.SchemeName)
{
    public AuthenticatedCaller Caller => caller;

    public override string Name => caller.Actor.Subject;

    public override ClaimsIdentity Clone() => new CallerIdentity(caller);
}

/// <summary>Converts between a <see cref="AuthenticatedCaller"/> and a <see cref="ClaimsPrincipal"/>.</summary>
internal static class CallerPrincipalExtensions
{
    public static ClaimsPrincipal ToPrincipal(this AuthenticatedCaller caller) => new(new CallerIdentity(caller));

    /// <summary>Returns the caller, or null if the principal is not authenticated with a token.</summary>
    public static AuthenticatedCaller? FindCaller(this ClaimsPrincipal principal) => (principal.Identity as CallerIdentity)?.Caller;
}
