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
    internal static async Task<JsonElement> RunAsync(
        CliContext context, DiscoveredProvider provider, OAuthClient client, CancellationToken cancellationToken)
    {
        var endpoint = provider.DeviceEndpoint ?? throw new CliFailureException(
            $"the identity provider {provider.Client.Issuer} does not support the device flow. Use --browser instead.");
        var (status, device) = await client.PostAsync(endpoint, new() { ["scope"] = provider.Scope }, cancellationToken);
        if (status != 200 || device.GetText("device_code").Length == 0)
            throw new CliFailureException($"cannot start the device flow: the identity provider returned {OAuthClient.FormatError(status, device)}. "
                + $"Ask an admin to enable the device flow for the client {provider.Client.ClientId}, or use --browser.");
        // Google names the field `verification_url`.
        var url = Array.Find([device.GetText("verification_uri_complete"), device.GetText("verification_uri"), device.GetText("verification_url")],
            text => text.Length > 0);
        await context.Error.WriteLineAsync($"To sign in, open this URL on any device:\n  {TerminalTextEscaper.EscapeLine(url)}\n"
            + $"Your one-time code is {TerminalTextEscaper.EscapeLine(device.GetText("user_code"))}. Waiting for you to sign in...");
        return await PollForTokensAsync(context, client, device, cancellationToken);
    }

    private static async Task<JsonElement> PollForTokensAsync(
        CliContext context, OAuthClient client, JsonElement device, CancellationToken cancellationToken)
    {
        var interval = OAuthClient.ReadSeconds(device, "interval", MaxPollIntervalSeconds) ?? DefaultPollInterval;
        var deadline = context.Time.GetUtcNow()
            + (OAuthClient.ReadSeconds(device, "expires_in", MaxCodeLifetimeSeconds) ?? TimeSpan.FromSeconds(MaxCodeLifetimeSeconds));
        while (context.Time.GetUtcNow() < deadline)
        {
            await context.Delay(interval, cancellationToken);
            var (status, response) = await client.PostAsync(client.Settings.TokenEndpoint, new()
            {
                ["grant_type"] = "urn:ietf:params:oauth:grant-type:device_code",
                ["device_code"] = device.GetText("device_code"),
            }, cancellationToken);
            if (status == 200) return response;
            var error = response.GetText("error");
            if (error == "expired_token") break;
            if (error == "slow_down" || status >= 500) interval += DefaultPollInterval;
            else if (error != "authorization_pending") throw BrowserLoginFlow.CreateProviderError(OAuthClient.FormatError(status, response));
        }
        throw new CliFailureException($"the one-time code expired before you signed in. Run `{context.CommandName} login` again.");
    }
}
