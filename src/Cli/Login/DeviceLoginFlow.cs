using System.Net;
using Cavra.Actors.Cli.Terminal;
using Duende.IdentityModel;
using Duende.IdentityModel.Client;

namespace Cavra.Actors.Cli.Login;

/// <summary>Logs in through a browser on another device, using the device authorization flow (RFC 8628).</summary>
internal static class DeviceLoginFlow
{
    private const int MaxCodeLifetimeSeconds = 1800;
    private const int MaxPollIntervalSeconds = 60;

    // RFC 8628 uses this value both as the default interval and as the increase after `slow_down`.
    private static readonly TimeSpan DefaultPollInterval = TimeSpan.FromSeconds(5);

    /// <summary>Returns the identity provider's token response.</summary>
    internal static async Task<TokenResponse> RunAsync(
        CliContext context, DiscoveredProvider provider, OAuthClient client, CancellationToken cancellationToken)
    {
        var endpoint = provider.DeviceEndpoint ?? throw new CliFailureException(
            $"the identity provider {provider.Client.Issuer} does not support the device flow. Use --browser instead.");
        // RFC 8628 does not define PKCE, but some providers require it. Go by the discovery document, and try the other way if refused.
        var verifier = provider.AdvertisesPkce ? CryptoRandom.CreateUniqueId() : null;
        var device = await client.StartDeviceFlowAsync(endpoint, verifier, cancellationToken);
        if (device.HttpStatusCode == HttpStatusCode.BadRequest)
        {
            verifier = verifier is null ? CryptoRandom.CreateUniqueId() : null;
            var retried = await client.StartDeviceFlowAsync(endpoint, verifier, cancellationToken);
            if (retried.HttpStatusCode == HttpStatusCode.OK) device = retried;
        }
        if (device.HttpStatusCode != HttpStatusCode.OK || string.IsNullOrWhiteSpace(device.DeviceCode))
            throw new CliFailureException($"cannot start the device flow: the identity provider returned {OAuthClient.FormatError(device)}. "
                + $"Ask an admin to enable the device flow for the client {provider.Client.ClientId}, or use --browser.");
        // Google names the field `verification_url`.
        string?[] urls = [device.VerificationUriComplete, device.VerificationUri, device.TryGet("verification_url")];
        var url = Array.Find(urls, candidate => !string.IsNullOrEmpty(candidate));
        await context.Error.WriteLineAsync($"To sign in, open this URL on any device:\n  {TerminalTextEscaper.EscapeLine(url)}\n"
            + $"Your one-time code is {TerminalTextEscaper.EscapeLine(device.UserCode)}. Waiting for you to sign in...");
        return await PollForTokensAsync(context, client, device, verifier, cancellationToken);
    }

    private static async Task<TokenResponse> PollForTokensAsync(
        CliContext context, OAuthClient client, DeviceAuthorizationResponse device, string? verifier, CancellationToken cancellationToken)
    {
        var interval = OAuthClient.LimitSeconds(device.Interval, MaxPollIntervalSeconds) ?? DefaultPollInterval;
        var lifetime = OAuthClient.LimitSeconds(device.ExpiresIn, MaxCodeLifetimeSeconds) ?? TimeSpan.FromSeconds(MaxCodeLifetimeSeconds);
        var deadline = context.Time.GetUtcNow() + lifetime;
        while (context.Time.GetUtcNow() < deadline)
        {
            await context.Delay(interval, cancellationToken);
            var response = await client.RedeemDeviceCodeAsync(device.DeviceCode!, verifier, cancellationToken);
            if (response.HttpStatusCode == HttpStatusCode.OK) return response;
            var error = OAuthClient.GetErrorCode(response);
            if (error == OidcConstants.TokenErrors.ExpiredToken) break;
            if (error == OidcConstants.TokenErrors.SlowDown || response.HttpStatusCode >= HttpStatusCode.InternalServerError)
                interval += DefaultPollInterval;
            else if (error != OidcConstants.TokenErrors.AuthorizationPending)
                throw BrowserLoginFlow.CreateProviderError(OAuthClient.FormatError(response));
        }
        throw new CliFailureException($"the one-time code expired before you signed in. Run `{context.CommandName} login` again.");
    }
}
