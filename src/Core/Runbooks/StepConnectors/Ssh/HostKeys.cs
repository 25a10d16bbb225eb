using System.Text.RegularExpressions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Recognizes host key verification failures in the OpenSSH client's output.</summary>
internal static partial class HostKeys
{
    /// <summary>Returns an error message with the presented and expected fingerprints if the client rejected the host's key, or null.</summary>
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
