using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>Handles <c>GET /api/v1/keys</c>, which lists the public keys for verifying evidence signatures.</summary>
internal sealed class EvidenceKeyEndpoints(EvidenceKeyRing keys, IEvidenceSigner signer)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/keys", ListAsync)
        .WithSummary("List the public keys used to verify evidence signatures. The first key is the current signing key")
        .WithResponseExample(
            """{"keys":[{"kid":"NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs","pem":"-----BEGIN PUBLIC KEY-----\n...\n-----END PUBLIC KEY-----\n","use":"evidence","source":"local"}]}""")
        .RequireAuthorization(AccessPolicies.Read)
        .WithQuery<NoQuery>();

    private async Task<ApiResult<EvidenceKeyList>> ListAsync(CancellationToken cancellationToken)
    {
        try
        {
            await signer.ReloadPublicKeysAsync(cancellationToken);
        }
        catch (StoreUnavailableException)
        {
            // The reload failed, but the public keys that this server has already loaded remain valid.
        }

        return new EvidenceKeyList([.. keys.PublicKeys.Select(key =>
            new EvidenceKeyView(key.KeyId, key.Pem, "evidence", keys.FindTransitKey(key.KeyId) is null ? "local" : "vault"))]);
    }
}

/// <summary>The public keys that verify evidence. The first is the current signing key.</summary>
internal sealed record EvidenceKeyList(ImmutableArray<EvidenceKeyView> Keys);

/// <summary>A public key that verifies evidence.</summary>
/// <param name="Source">Where the private key is stored: <c>local</c> or <c>vault</c>.</param>
internal sealed record EvidenceKeyView(string Kid, string Pem, string Use, string Source);
