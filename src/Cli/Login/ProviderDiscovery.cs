using Cavra.Actors.Cli.BreakGlass;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Login;

/// <summary>The settings for logging in to one server, from the server and from its identity provider's discovery document.</summary>
/// <param name="DeviceEndpoint">The device authorization endpoint, or null if the provider does not support the device flow.</param>
/// <param name="RedirectUri">A loopback URL. If it has no port, the CLI uses a free one.</param>
/// <param name="Prompt">The OpenID Connect <c>prompt</c> parameter.</param>
internal sealed record DiscoveredProvider(
    OAuthClientSettings Client, Uri AuthorizationEndpoint, Uri? DeviceEndpoint, string Scope, Uri RedirectUri, string Prompt)
{
    /// <summary>Whether the discovery document lists the PKCE method S256.</summary>
    internal bool AdvertisesPkce { get; init; }
}

/// <summary>Finds out from a server which identity provider its users log in to.</summary>
internal static class ProviderDiscovery
{
    internal static async Task<DiscoveredProvider> DiscoverAsync(CliContext context, Uri server, string? caPem, CancellationToken cancellationToken)
    {
        using var http = OAuthClient.CreateHttpClient(caPem);
        var (status, body) = await GetAsync(http, ServerUrlParser.Format(server) + "/auth/cli", "the server", cancellationToken);
        var settings = new CliLoginAnswer(body.Json);
        if (status != 200 || settings.ClientId.Length == 0) throw CreateUnavailableError(context, server, status, new Problem(body.Json));
        var issuer = settings.Issuer;
        var discoveryUrl = ParseProviderUrl(server, issuer, "issuer").AbsoluteUri.TrimEnd('/') + "/.well-known/openid-configuration";
        (status, var metadata) = await GetAsync(http, discoveryUrl, OAuthClient.ProviderPeer, cancellationToken);
        if (status != 200 || !metadata.IsObject)
            throw new CliFailureException($"{discoveryUrl} did not return an OpenID discovery document (HTTP {status}). Ask an admin to check CAVRA_ISSUER."
                + EmergencyLoginCommand.OutageHint);
        if (metadata["issuer"].Text != issuer)
            throw new CliFailureException(
                $"the identity provider reports the issuer '{metadata["issuer"].Text}', but the server expects '{issuer}'. Ask an admin to check CAVRA_ISSUER.");
        if (!Uri.TryCreate(settings.RedirectUri, UriKind.Absolute, out var redirect)
            || redirect is not { Scheme: "http", Host: "127.0.0.1" or "localhost" })
            throw new CliFailureException($"the server's redirect URI '{settings.RedirectUri}' does not point to this machine.");
        var client = new OAuthClientSettings
        {
            Issuer = issuer,
            ClientId = settings.ClientId,
            ClientSecret = settings.ClientSecret is { Length: > 0 } secret ? secret : null,
            Scope = settings.Scope,
            TokenEndpoint = GetEndpoint("token_endpoint"),
            RevocationEndpoint = FindEndpoint("revocation_endpoint"),
        };
        return new DiscoveredProvider(
            client, GetEndpoint("authorization_endpoint"), FindEndpoint("device_authorization_endpoint"), settings.Scope, redirect,
            settings.Prompt)
        {
            AdvertisesPkce = metadata["code_challenge_methods_supported"].Items.Any(method => method.Text == "S256"),
        };

        Uri GetEndpoint(string name) => ParseProviderUrl(server, metadata[name].Text, name);

        Uri? FindEndpoint(string name) => metadata[name].Text.Length > 0 ? GetEndpoint(name) : null;
    }

    /// <summary>Requires HTTPS, unless the server itself uses plain HTTP. Even then, a loopback server allows it only on loopback.</summary>
    private static Uri ParseProviderUrl(Uri server, string text, string name) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && (url.Scheme == "https" || (url.Scheme == "http" && server.Scheme == "http" && (url.IsLoopback || !server.IsLoopback)))
            ? url
            : throw new CliFailureException($"the identity provider's {name} '{text}' is not an HTTPS URL.");

    private static async Task<(int Status, ApiValue Body)> GetAsync(HttpClient http, string url, string peer, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        var (status, body) = await OAuthClient.SendAsync(http, request, peer, cancellationToken);
        return (status, new ApiValue(body));
    }

    private static CliFailureException CreateUnavailableError(CliContext context, Uri server, int status, Problem problem)
    {
        var address = ServerUrlParser.Format(server);
        if (status != 404 || problem.Code.Length == 0)
            return new($"{address}/auth/cli did not return login settings (HTTP {status}). Check that the URL points to a Cavra server.");
        return new(problem.ReadCause().Kind == CauseKinds.DevelopmentInstance
            ? $"{address} is a development instance, which needs no login. To act as one of its test users, add --as NAME to a command."
            : $"{address} is not set up for CLI login. Ask an admin to set CAVRA_CLI__CLIENT_ID on the server, or pipe a token to "
                + $"`{context.CommandName} login {ShellQuoting.Quote(address)} --with-token`.");
    }
}
