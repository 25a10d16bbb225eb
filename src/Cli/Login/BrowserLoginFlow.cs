using System.Buffers.Text;
using System.Collections.Specialized;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Login;

/// <summary>Logs in through a browser on this machine, using the authorization code flow with PKCE (RFC 7636 and RFC 8252).</summary>
internal static class BrowserLoginFlow
{
    private static readonly TimeSpan SignInTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the identity provider's token response.</summary>
    internal static async Task<OAuthResponse> RunAsync(
        CliContext context, DiscoveredProvider provider, OAuthClient client, CancellationToken cancellationToken)
    {
        var (verifier, state) = (CreateRandomString(), CreateRandomString());
        using var listener = new LoopbackRedirectListener(provider.RedirectUri, state);
        var url = BuildAuthorizationUrl(provider, listener.RedirectUri, state, verifier);
        await context.Error.WriteLineAsync(context.OpenBrowser(url)
            ? $"Sign in with your browser to continue. If it did not open, go to:\n  {url}"
            : $"To sign in, open this URL in a browser on this machine:\n  {url}");
        var response = await WaitForRedirectAsync(context, listener, cancellationToken);
        if (response["iss"] is { } issuer && issuer != provider.Client.Issuer)
            throw new CliFailureException($"login failed: the response came from '{issuer}' instead of '{provider.Client.Issuer}'.");
        if (response["code"] is not { Length: > 0 } code)
            throw CreateProviderError(OAuthClient.FormatError(response["error"] ?? "no authorization code", response["error_description"]));
        var (status, tokens) = await client.PostAsync(provider.Client.TokenEndpoint, new()
        {
            ["grant_type"] = "authorization_code",
            ["code"] = code,
            ["code_verifier"] = verifier,
            ["redirect_uri"] = listener.RedirectUri,
        }, cancellationToken);
        return status == 200 ? tokens : throw CreateProviderError(OAuthClient.FormatError(status, tokens));
    }

    internal static CliFailureException CreateProviderError(string error) =>
        new($"login failed: the identity provider returned {TerminalTextEscaper.EscapeLine(error)}.");

    internal static string CreateRandomString() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(32));

    internal static string CreateCodeChallenge(string verifier) => Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier)));

    private static async Task<NameValueCollection> WaitForRedirectAsync(
        CliContext context, LoopbackRedirectListener listener, CancellationToken cancellationToken)
    {
        try
        {
            return await listener.WaitForRedirectAsync(cancellationToken).WaitAsync(SignInTimeout, context.Time, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new CliFailureException(
                $"login timed out after {SignInTimeout.TotalMinutes:0} minutes. If your browser is on another machine, run `{context.CommandName} login --device`.");
        }
    }

    private static string BuildAuthorizationUrl(DiscoveredProvider provider, string redirectUri, string state, string verifier)
    {
        (string Name, string Value)[] parameters =
        [
            ("response_type", "code"),
            ("client_id", provider.Client.ClientId),
            ("redirect_uri", redirectUri),
            ("scope", provider.Scope),
            ("prompt", provider.Prompt),
            // Google uses this parameter instead of the `offline_access` scope. Other providers ignore it.
            ("access_type", "offline"),
            ("state", state),
            ("code_challenge", CreateCodeChallenge(verifier)),
            ("code_challenge_method", "S256"),
        ];
        return provider.AuthorizationEndpoint.AbsoluteUri + (provider.AuthorizationEndpoint.Query.Length > 0 ? "&" : "?")
            + string.Join('&', parameters.Where(p => p.Value.Length > 0).Select(p => $"{p.Name}={Uri.EscapeDataString(p.Value)}"));
    }
}
