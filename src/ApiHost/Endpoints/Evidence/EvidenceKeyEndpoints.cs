using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

/// <summary>Handles <c>GET /api/v1/keys</c>, which lists the public keys for verifying evidence signatures.</summary>
internal sealed class EvidenceKeyEndpoints(EvidenceKeyRing keys, IEvidenceSigner signer)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/keys")
            .RequireAuthorization(AccessPolicies.Read)
            .MapGet(
                "",
                ListPublicKeysAsync,
                new RouteDoc("List the public keys used to verify evidence signatures. The first key is the current signing key")
                {
                    ResponseExample =
                        """{"keys":[{"kid":"NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs","pem":"-----BEGIN PUBLIC KEY-----\n...\n-----END PUBLIC KEY-----\n","use":"evidence","source":"local"}]}""",
                }
            );

    private async Task ListPublicKeysAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        try
        {
            await signer.ReloadPublicKeysAsync(context.RequestAborted);
        }
        catch (StoreUnavailableException)
        {
            // The reload failed, but the public keys that this server has already loaded remain valid.
        }

        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteStartArray("keys");
            foreach (var key in keys.PublicKeys)
            {
                json.WriteStartObject();
                json.WriteString("kid", key.KeyId);
                json.WriteString("pem", key.Pem);
                json.WriteString("use", "evidence");
                json.WriteString("source", keys.FindTransitKey(key.KeyId) is null ? "local" : "vault");
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        });
    }
}
