using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Login;

/// <summary>Logs in through a browser on another device, using the device authorization flow (RFC 8628).</summary>
internal static class DeviceLoginFlow
{
    private const int MaxCodeLifetimeSeconds = 1800;
    private const int MaxPollIntervalSeconds = 60;

    // RFC 8628 uses this value both as the default interval and as the increase after `slow_down`.
    private static readonly TimeSpan DefaultPollInterval = TimeSpan.FromSeconds(5);

    /// <summary>Returns the identity provider's token response.</summary>
    internal static async Task<OAuthResponse> RunAsync(
        CliContext context, DiscoveredProvider provider, OAuthClient client, CancellationToken cancellationToken)
    {
        var endpoint = provider.DeviceEndpoint ?? throw new CliFailureException(
            $"the identity provider {provider.Client.Issuer} does not support the device flow. Use --browser instead.");
        // RFC 8628 does not define PKCE, but some providers require it. Go by the discovery document, and try the other way if refused.
        var verifier = provider.AdvertisesPkce ? BrowserLoginFlow.CreateRandomString() : null;
        var (status, device) = await client.PostAsync(endpoint, CreateStartForm(provider.Scope, verifier), cancellationToken);
        if (status == 400)
        {
            verifier = verifier is null ? BrowserLoginFlow.CreateRandomString() : null;
            var retried = await client.PostAsync(endpoint, CreateStartForm(provider.Scope, verifier), cancellationToken);
            if (retried.Status == 200) (status, device) = retried;
        }
        if (status != 200 || device.DeviceCode.Length == 0)
            throw new CliFailureException($"cannot start the device flow: the identity provider returned {OAuthClient.FormatError(status, device)}. "
                + $"Ask an admin to enable the device flow for the client {provider.Client.ClientId}, or use --browser.");
        await context.Error.WriteLineAsync($"To sign in, open this URL on any device:\n  {TerminalTextEscaper.EscapeLine(device.VerificationUrl)}\n"
            + $"Your one-time code is {TerminalTextEscaper.EscapeLine(device.UserCode)}. Waiting for you to sign in...");
        return await PollForTokensAsync(context, client, device, verifier, cancellationToken);
    }

    private static Dictionary<string, string> CreateStartForm(string scope, string? verifier) => verifier is null
        ? new() { ["scope"] = scope }
        : new() { ["scope"] = scope, ["code_challenge"] = BrowserLoginFlow.CreateCodeChallenge(verifier), ["code_challenge_method"] = "S256" };

    private static async Task<OAuthResponse> PollForTokensAsync(
        CliContext context, OAuthClient client, OAuthResponse device, string? verifier, CancellationToken cancellationToken)
    {
        var interval = OAuthClient.ReadSeconds(device.Interval, MaxPollIntervalSeconds) ?? DefaultPollInterval;
        var deadline = context.Time.GetUtcNow()
            + (OAuthClient.ReadSeconds(device.ExpiresIn, MaxCodeLifetimeSeconds) ?? TimeSpan.FromSeconds(MaxCodeLifetimeSeconds));
        var form = new Dictionary<string, string>
        {
            ["grant_type"] = "urn:ietf:params:oauth:grant-type:device_code",
            ["device_code"] = device.DeviceCode,
        };
        if (verifier is not null) form["code_verifier"] = verifier;
        while (context.Time.GetUtcNow() < deadline)
        {
            await context.Delay(interval, cancellationToken);
            var (status, response) = await client.PostAsync(client.Settings.TokenEndpoint, form, cancellationToken);
            if (status == 200) return response;
            var error = response.Error;
            if (error == "expired_token") break;
            if (error == "slow_down" || status >= 500) interval += DefaultPollInterval;
            else if (error != "authorization_pending") throw BrowserLoginFlow.CreateProviderError(OAuthClient.FormatError(status, response));
        }
        throw new CliFailureException($"the one-time code expired before you signed in. Run `{context.CommandName} login` again.");
    }
}
