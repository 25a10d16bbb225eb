namespace Cavra.Actors.Installation.Network;

/// <summary>How the console and the CLI interpret an identity provider's refusal to refresh a token.</summary>
public static class OAuthRefreshRules
{
    /// <summary>
    /// Returns whether retrying is pointless. Providers disagree on how to say so: Dex returns <c>invalid_request</c>, and Auth0 uses the
    /// status 403. A response without an OAuth error comes from a proxy or firewall.
    /// </summary>
    public static bool IsLoginEnded(int status, string? error) =>
        status is >= 400 and < 500 and not (408 or 429)
        && error is not (null or "" or "temporarily_unavailable" or "server_error" or "slow_down" or "too_many_requests");

    /// <summary>
    /// Returns whether to repeat the request without <c>scope</c>. Entra ID requires the parameter, but a provider that granted fewer scopes
    /// than were requested rejects it.
    /// </summary>
    public static bool ShouldRetryWithoutScope(string? error) => error is "invalid_scope";
}
