using Cavra.Actors.Installation.Diagnostics;

namespace Cavra.Actors.ApiHost.Http.Identity;

internal sealed partial class JwksKeyCache
{
    /// <summary>Reads the provider's keys now. The cached keys stay as they are.</summary>
    public async Task<DiagnosticCheck> CheckProviderAsync(CancellationToken cancellationToken)
    {
        const string name = "identity_provider";
        const string fix = "sudo cavra setup  # on the server: finds the provider's keys again, unless you set CAVRA_JWKS in /etc/cavra/host.env";
        try
        {
            return JwksParser.ParseSigningKeys(await FetchJwksDocumentAsync(cancellationToken)).Count > 0
                ? DiagnosticCheck.ForSuccess(name, "reachable, with signing keys")
                : new(name, DiagnosticStatus.Failed, "CAVRA_JWKS contains no ES256 or RS256 key with a key ID", fix);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            return new(name, DiagnosticStatus.Failed, $"the server cannot read the signing keys: {e.GetBaseException().Message}", fix);
        }
    }
}
