using System.Security.Claims;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>The identity of an authenticated request. Roles and the tenant are read from <see cref="Caller"/>, not from claims.</summary>
internal sealed class CallerIdentity(Caller caller) : ClaimsIdentity(TokenAuthenticationHandler.SchemeName)
{
    public Caller Caller => caller;

    public override string Name => caller.Actor.Subject;

    public override ClaimsIdentity Clone() => new CallerIdentity(caller);
}

/// <summary>Converts between a <see cref="Caller"/> and a <see cref="ClaimsPrincipal"/>.</summary>
internal static class CallerPrincipals
{
    public static ClaimsPrincipal ToPrincipal(this Caller caller) => new(new CallerIdentity(caller));

    /// <summary>Returns the caller, or null if the principal is not authenticated with a token.</summary>
    public static Caller? FindCaller(this ClaimsPrincipal principal) => (principal.Identity as CallerIdentity)?.Caller;
}
