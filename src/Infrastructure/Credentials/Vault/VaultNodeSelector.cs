namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// Selects the Vault cluster node that receives requests. A standby that cannot forward a request redirects to the active node (307). The
/// request carries the token, so a redirect is followed only to a configured host and never from HTTPS to HTTP.
/// </summary>
internal sealed class VaultNodeSelector(ImmutableArray<Uri> configured)
{
    private volatile Uri _current = configured[0];

    /// <summary>The node that currently receives requests.</summary>
    internal Uri Current => _current;

    /// <summary>Moves to the next configured node, unless a concurrent call has already left the node that failed.</summary>
    internal void SkipFailedNode(Uri failed)
    {
        var current = _current;
        if (Uri.Compare(current, failed, UriComponents.SchemeAndServer, UriFormat.UriEscaped, StringComparison.OrdinalIgnoreCase) == 0)
            _current = configured[(configured.IndexOf(current) + 1) % configured.Length];
    }

    /// <summary>Switches to the node that a standby redirected to. Returns false if that node is not configured.</summary>
    internal bool TryFollowRedirect(Uri? location)
    {
        if (location is not { IsAbsoluteUri: true, UserInfo.Length: 0 }) return false;
        var host = location.IdnHost;
        if (!configured.Any(known => known.Scheme == location.Scheme && known.IdnHost.Equals(host, StringComparison.OrdinalIgnoreCase))) return false;
        _current = new Uri(location.GetLeftPart(UriPartial.Authority));
        return true;
    }

    /// <summary>Formats only a URL's scheme and authority, for use in messages.</summary>
    internal static string FormatAddress(Uri? location) =>
        location is { IsAbsoluteUri: true } ? $"{location.Scheme}://{location.Authority}" : "nothing";
}
