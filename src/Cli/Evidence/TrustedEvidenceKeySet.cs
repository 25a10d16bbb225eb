using Cavra.Actors.Client.Models;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>The public keys that are trusted to sign evidence.</summary>
internal sealed class TrustedEvidenceKeySet(List<EvidencePublicKey> keys) : IDisposable
{
    /// <summary>Creates a key set from the keys that a server publishes.</summary>
    internal static TrustedEvidenceKeySet FromApiResponse(EvidenceKeyList response) =>
        new([.. response.Keys.Select(k => EvidencePublicKey.FromPem(k.Pem))]);

    /// <summary>Verifies an evidence file against these keys.</summary>
    /// <param name="bundle">The full path of the file.</param>
    /// <param name="anchors">The anchor files to compare against.</param>
    /// <param name="sessionCallback">An optional callback that receives each run in the file.</param>
    internal EvidenceVerificationResult VerifyFile(string bundle, IReadOnlyList<string> anchors, VerifiedSessionObserver? sessionCallback)
    {
        try
        {
            using var stream = File.OpenRead(bundle);
            return EvidenceVerifier.Verify(stream, keys, anchors, sessionCallback);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliFailureException($"cannot read {bundle}: {e.Message}", ExitCodes.Usage);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var key in keys) key.Dispose();
    }
}
