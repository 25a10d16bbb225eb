using Cavra.Actors.Cli.Login;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Setup;

/// <summary>An identity provider's discovered endpoints, and the settings that suit its kind (docs/guides/sign-in.md).</summary>
/// <param name="Issuer">The issuer exactly as tokens spell it.</param>
/// <param name="CaPem">The provider's private CA, or null.</param>
/// <param name="Scopes">The scopes that the provider supports. Empty if it does not list them.</param>
internal sealed record IdentityProviderProfile(string Kind, string Issuer, string JwksUrl, string? CaPem, ImmutableArray<string> Scopes)
{
    internal static readonly string[] Kinds = ["entra", "google", "okta", "auth0", "dex", "keycloak", "generic"];

    /// <summary>Whether the provider chooses client IDs itself, so that there is no default.</summary>
    internal bool AssignsClientIds => Kind is "entra" or "google" or "okta" or "auth0";

    /// <summary>Whether the issuer is one of Okta's custom authorization servers, instead of the organization's own.</summary>
    private bool IsCustomOktaServer => Kind == "okta" && Issuer.Contains("/oauth2/", StringComparison.Ordinal);

    internal string CliRedirectUri => Kind switch
    {
        "entra" => "http://localhost/callback",
        "okta" => "http://localhost:8250/callback",
        "google" or "auth0" or "dex" => "http://127.0.0.1:8250/callback",
        _ => "http://127.0.0.1/callback",
    };

    /// <summary>Reads and validates the provider's discovery document and signing keys.</summary>
    internal static async Task<IdentityProviderProfile> DiscoverAsync(string issuer, string? kind, string? caPem, CancellationToken cancellationToken)
    {
        var url = ParseUrl(issuer, "the issuer");
        using var http = OAuthClient.CreateHttpClient(caPem);
        var metadata = await GetAsync(http, issuer.TrimEnd('/') + "/.well-known/openid-configuration", cancellationToken);
        var reported = metadata["issuer"].Text;
        if (reported.TrimEnd('/') != issuer.TrimEnd('/'))
            throw new CliFailureException(
                reported.Contains("{tenantid}", StringComparison.Ordinal)
                    ? $"{issuer} serves every Entra ID tenant. Pass --issuer https://login.microsoftonline.com/TENANT-ID/v2.0."
                    : $"the identity provider at {issuer} reports the issuer '{reported}'. Pass that value as --issuer.",
                ExitCodes.Usage);
        ParseUrl(metadata["authorization_endpoint"].Text, "the provider's authorization_endpoint");
        ParseUrl(metadata["token_endpoint"].Text, "the provider's token_endpoint");
        var jwks = ParseUrl(metadata["jwks_uri"].Text, "the provider's jwks_uri").AbsoluteUri;
        if (!(await GetAsync(http, jwks, cancellationToken))["keys"].Items.Any(key => key["kty"].Text == "RSA" || key["crv"].Text == "P-256"))
            throw new CliFailureException($"{jwks} has no key for RS256 or ES256. Enable one of them at the identity provider.", ExitCodes.Usage);
        return new(
            kind ?? DetectKind(url, metadata), reported, jwks, caPem, [.. metadata["scopes_supported"].Items.Select(scope => scope.Text)]);
    }

    internal static string DetectKind(Uri issuer, ApiValue metadata) => issuer.Host switch
    {
        "login.microsoftonline.com" or "login.microsoftonline.us" => "entra",
        "accounts.google.com" => "google",
        _ when metadata["token_endpoint"].Text.EndsWith("/protocol/openid-connect/token", StringComparison.Ordinal) => "keycloak",
        _ when metadata["jwks_uri"].Text.EndsWith("/v1/keys", StringComparison.Ordinal) => "okta",
        _ when issuer.Host.EndsWith(".auth0.com", StringComparison.Ordinal) || metadata["mfa_challenge_endpoint"].Text.Length > 0 => "auth0",
        _ when metadata["jwks_uri"].Text == metadata["issuer"].Text.TrimEnd('/') + "/keys"
            && metadata["device_authorization_endpoint"].Text.EndsWith("/device/code", StringComparison.Ordinal) => "dex",
        _ => "generic",
    };

    /// <summary>Returns the sign-in settings. A null value leaves the server's default.</summary>
    internal Dictionary<string, string?> GetSettings(string clientId, string cliClientId)
    {
        var scope = Kind switch
        {
            "entra" => $"openid profile offline_access api://{clientId}/access",
            "google" => "openid email",
            "dex" => "openid email profile groups offline_access",
            // A custom server has no such scope, and rejects a request for it.
            "okta" when !IsCustomOktaServer => "openid email profile groups offline_access",
            _ => string.Join(' ', "openid email profile offline_access".Split(' ').Where(s => s == "openid" || Scopes.IsEmpty || Scopes.Contains(s))),
        };
        return new(StringComparer.Ordinal)
        {
            // The client IDs are the audiences of ID tokens, which sign-in uses if the access token is opaque or meant for another API.
            ["CAVRA_AUDIENCE"] = Kind switch
            {
                "entra" => clientId,
                "keycloak" or "generic" => $"cavra,{clientId},{cliClientId}",
                _ => $"{(IsCustomOktaServer ? "api://default," : "")}{clientId},{cliClientId}",
            },
            ["CAVRA_CLAIMS__SUBJECT"] = Kind switch
            {
                "entra" => "oid",
                "keycloak" => "preferred_username",
                _ when Kind == "generic" || IsCustomOktaServer => "sub",
                _ => "email",
            },
            ["CAVRA_CLAIMS__ROLES"] = Kind switch
            {
                "keycloak" => "realm_access.roles",
                "okta" or "dex" => "groups",
                "google" => "email",
                _ => null,
            },
            // With `offline_access`, Keycloak's console sessions would outlive a sign-out at the provider.
            ["CAVRA_CONSOLE__SCOPE"] = Kind == "keycloak" ? "openid email profile" : scope,
            ["CAVRA_CLI__SCOPE"] = scope,
            ["CAVRA_CLI__REDIRECT_URI"] = CliRedirectUri,
            ["CAVRA_CLI__PROMPT"] = Kind == "entra" ? "select_account" : null,
        };
    }

    /// <summary>Lists what an administrator must register at the provider.</summary>
    internal IEnumerable<string> DescribeRegistration(string address, string? clientId, string? cliClientId)
    {
        yield return $"Register these clients at {Issuer}:";
        yield return $"  Console{(clientId is null ? "" : $" ({clientId})")}: authorization code flow with PKCE, redirect URI {address}/auth/callback";
        yield return $"  CLI{(cliClientId is null ? "" : $" ({cliClientId})")}: " + (Kind == "google"
            ? "a Desktop app client"
            : $"public client with authorization code, device and refresh token grants, redirect URI {CliRedirectUri}");
        if (Kind == "entra")
            yield return "  In the console's registration, set requestedAccessTokenVersion to 2 and expose the scope `access`. Grant it to the CLI.";
        if (Kind == "dex") yield return "  Add /device/callback to the CLI's redirect URIs.";
        if (Kind == "keycloak")
            yield return "  Give both clients an Audience mapper that adds `cavra` to the access token. Without it, users get no roles.";
        if (Kind != "okta") yield break;
        yield return $"  Add {address}/auth/callback to the console's sign-out redirect URIs.";
        yield return IsCustomOktaServer
            ? "  On the authorization server, add a `groups` claim to the access token, and allow the clients' grants in an access policy."
            : "  In both applications, add a `groups` claim to the ID token. Without it, users get no roles.";
    }

    private static Uri ParseUrl(string text, string name) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && (url.Scheme == "https" || url is { Scheme: "http", IsLoopback: true })
        && url is { UserInfo: "", Fragment: "" } && EnvironmentFile.CanStore(text)
            ? url
            : throw new CliFailureException($"{name} must be an HTTPS URL without credentials, such as https://login.example.com.", ExitCodes.Usage);

    private static async Task<ApiValue> GetAsync(HttpClient http, string url, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        try
        {
            var (status, body) = await OAuthClient.SendAsync(http, request, "the identity provider", cancellationToken);
            return status == 200 && new ApiValue(body) is { IsObject: true } document
                ? document
                : throw new CliFailureException($"{url} did not return a JSON document (HTTP {status}). Check --issuer.", ExitCodes.Usage);
        }
        catch (ApiUnreachableException e)
        {
            throw new CliFailureException(e.HasUntrustedCertificate
                ? $"the certificate of {new Uri(url).Authority} is not from a trusted CA. If the provider uses a private CA, pass --issuer-ca FILE."
                : $"{e.Message}\n  Check --issuer.");
        }
    }
}
