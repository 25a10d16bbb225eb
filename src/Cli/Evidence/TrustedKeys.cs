using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>The public keys that are trusted to sign evidence.</summary>
internal sealed class TrustedKeys(List<EvidencePublicKey> keys) : IDisposable
{
    /// <summary>Creates a key set from the response of <c>GET /api/v1/keys</c>.</summary>
    internal static TrustedKeys Of(JsonElement published) => new([.. published.Items("keys").Select(k => EvidencePublicKey.FromPem(k.Text("pem")))]);

    /// <summary>Verifies an evidence file against these keys.</summary>
    /// <param name="bundle">The full path of the file.</param>
    /// <param name="anchors">The anchor files to compare against.</param>
    /// <param name="reading">An optional callback that receives each run in the file.</param>
    internal CheckResult Check(string bundle, IReadOnlyList<string> anchors, RunReading? reading)
    {
        try
        {
            using var stream = File.OpenRead(bundle);
            return BundleVerifier.Verify(stream, keys, anchors, reading);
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
