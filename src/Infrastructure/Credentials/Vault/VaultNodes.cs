namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// Which node of a Vault cluster is asked. A standby that cannot forward a call names the active node (307); the token goes along, so it is followed
/// only to an address or a host name of the settings, and never from https to http.
/// </summary>
internal sealed class VaultNodes(ImmutableArray<Uri> configured)
{
    private volatile Uri _current = configured[0];

    /// <summary>The node that is asked now.</summary>
    internal Uri Current => _current;

    /// <summary>Moves to the next configured node, unless a concurrent call has already left the node that failed.</summary>
    internal void Skip(Uri failed)
    {
        var current = _current;
        if (Uri.Compare(current, failed, UriComponents.SchemeAndServer, UriFormat.UriEscaped, StringComparison.OrdinalIgnoreCase) == 0)
            _current = configured[(configured.IndexOf(current) + 1) % configured.Length];
    }

    /// <summary>Goes to the node that a standby names; false when the settings do not know it.</summary>
    internal bool Follow(Uri? location)
    {
        if (location is not { IsAbsoluteUri: true, UserInfo.Length: 0 }) return false;
        var host = location.IdnHost;
        if (!configured.Any(known => known.Scheme == location.Scheme && known.IdnHost.Equals(host, StringComparison.OrdinalIgnoreCase))) return false;
        _current = new Uri(location.GetLeftPart(UriPartial.Authority));
        return true;
    }

    /// <summary>An address for people, without what else stands in it.</summary>
    internal static string Shown(Uri? location) => location is { IsAbsoluteUri: true } ? $"{location.Scheme}://{location.Authority}" : "nothing";
}
