using System.Collections.Specialized;
using System.Net;
using Cavra.Actors.Cli.Terminal;
using Duende.IdentityModel;
using Duende.IdentityModel.Client;

namespace Cavra.Actors.Cli.Login;

/// <summary>Logs in through a browser on this machine, using the authorization code flow with PKCE (RFC 7636 and RFC 8252).</summary>
internal static class BrowserLoginFlow
{
    private static readonly TimeSpan SignInTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the identity provider's token response.</summary>
    internal static async Task<TokenResponse> RunAsync(
        CliContext context, DiscoveredProvider provider, OAuthClient client, CancellationToken cancellationToken)
    {
        var verifier = CryptoRandom.CreateUniqueId();
        var state = CryptoRandom.CreateUniqueId();
        using var listener = new LoopbackRedirectListener(provider.RedirectUri, state);
        var url = BuildAuthorizationUrl(provider, listener.RedirectUri, state, verifier);
        await context.Error.WriteLineAsync(context.OpenBrowser(url)
            ? $"Sign in with your browser to continue. If it did not open, go to:\n  {url}"
            : $"To sign in, open this URL in a browser on this machine:\n  {url}");
        var response = await WaitForRedirectAsync(context, listener, cancellationToken);
        if (response["iss"] is { } issuer && issuer != provider.Client.Issuer)
            throw new CliFailureException($"login failed: the response came from '{issuer}' instead of '{provider.Client.Issuer}'.");
        var code = response["code"];
        if (string.IsNullOrWhiteSpace(code))
            throw CreateProviderError(OAuthClient.FormatError(response["error"] ?? "no authorization code", response["error_description"]));
        var tokens = await client.RedeemCodeAsync(code, verifier, listener.RedirectUri, cancellationToken);
        return tokens.HttpStatusCode == HttpStatusCode.OK ? tokens : throw CreateProviderError(OAuthClient.FormatError(tokens));
    }

    internal static CliFailureException CreateProviderError(string error) =>
        new($"login failed: the identity provider returned {TerminalTextEscaper.EscapeLine(error)}.");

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

    private static string BuildAuthorizationUrl(DiscoveredProvider provider, string redirectUri, string state, string verifier) =>
        new RequestUrl(provider.AuthorizationEndpoint.AbsoluteUri).CreateAuthorizeUrl(
            provider.Client.ClientId,
            OidcConstants.ResponseTypes.Code,
            provider.Scope,
            redirectUri,
            state,
            prompt: provider.Prompt,
            codeChallenge: OAuthClient.CreateCodeChallenge(verifier),
            codeChallengeMethod: OidcConstants.CodeChallengeMethods.Sha256,
            // Google uses this parameter instead of the `offline_access` scope. Other providers ignore it.
            extra: new() { { "access_type", "offline" } });
}
