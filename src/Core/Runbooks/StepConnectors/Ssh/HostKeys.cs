using System.Text.RegularExpressions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>What the OpenSSH client says of a host key that it does not accept.</summary>
internal static partial class HostKeys
{
    /// <summary>
    /// The sentence for a host that showed a key other than the known ones, with both fingerprints; null when the client did not complain of that.
    /// </summary>
    public static string? Changed(PlannedHost host, string said)
    {
        var isOther = said.Contains("REMOTE HOST IDENTIFICATION HAS CHANGED", StringComparison.Ordinal)
            || said.Contains("Host key verification failed", StringComparison.Ordinal)
            || said.Contains("host key is known for", StringComparison.Ordinal);
        if (!isOther)
            return null;
        var known = string.Join(" or ", host.HostKeys.Select(InventoryHost.FingerprintOf));
        var shown = FingerprintText().Matches(said).Select(match => match.Value).LastOrDefault() ?? "a key of a different type";
        return $"{host.Name} presented an unexpected host key: {shown}, but the inventory has {known}. Nothing was run on the host. If the host was "
            + "reinstalled, save its new key. Otherwise, this may be a man-in-the-middle attack";
    }

    [GeneratedRegex("SHA256:[A-Za-z0-9+/]{43}", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex FingerprintText();
}
