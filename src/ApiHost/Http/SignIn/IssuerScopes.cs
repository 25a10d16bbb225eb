using Cavra.Actors.ApiHost.Hosting;

namespace Cavra.Actors.ApiHost.Http.SignIn;

/// <summary>Adapts the default scopes to the identity provider and the subject claim. Configured scopes are used as they are.</summary>
internal static class IssuerScopes
{
    private const string DefaultConsoleScope = "openid";
    private const string DefaultCliScope = "openid offline_access";

    public static bool IsGoogle(ApiSettings settings) => settings.Issuer == "https://accounts.google.com";

    public static string GetConsoleScope(ApiSettings settings) =>
        settings.ConsoleScope == DefaultConsoleScope ? DefaultConsoleScope + GetSubjectScopeSuffix(settings) : settings.ConsoleScope;

    // Google rejects `offline_access`, and uses the parameter `access_type` instead.
    public static string GetCliScope(ApiSettings settings, string configured) =>
        configured == DefaultCliScope ? (IsGoogle(settings) ? "openid" : DefaultCliScope) + GetSubjectScopeSuffix(settings) : configured;

    // A provider includes these claims only if their scope is requested (OpenID Connect Core 1.0, section 5.4).
    private static string GetSubjectScopeSuffix(ApiSettings settings) => settings.Claims.SubjectClaim switch
    {
        "email" => " email",
        "preferred_username" or "name" or "nickname" or "oid" => " profile",
        _ => "",
    };
}
