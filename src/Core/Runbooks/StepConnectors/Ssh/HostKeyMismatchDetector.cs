using System.Text.RegularExpressions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Recognizes host key verification failures in the OpenSSH client's output.</summary>
internal static partial class HostKeyMismatchDetector
{
    /// <summary>Returns an error message with the presented and expected fingerprints if the client rejected the host's key, or null.</summary>
    public static string? DescribeMismatch(PlannedHost host, string clientOutput)
    {
        var isMismatch = clientOutput.Contains("REMOTE HOST IDENTIFICATION HAS CHANGED", StringComparison.Ordinal)
            || clientOutput.Contains("Host key verification failed", StringComparison.Ordinal)
            || clientOutput.Contains("host key is known for", StringComparison.Ordinal);
        if (!isMismatch)
            return null;
        var expected = string.Join(" or ", host.HostKeys.Select(InventoryHost.ComputeKeyFingerprint));
        var presented = FingerprintRegex().Matches(clientOutput).Select(match => match.Value).LastOrDefault() ?? "a key of a different type";
        return $"{host.Name} presented an unexpected host key: {presented}, but the inventory has {expected}. Nothing was run on the host. If the host was "
            + "reinstalled, save its new key. Otherwise, this may be a man-in-the-middle attack";
    }

    [GeneratedRegex("SHA256:[A-Za-z0-9+/]{43}", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex FingerprintRegex();
}
