using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

/// <summary>
/// Handles <c>POST /api/v1/admin/rekey</c>. Re-encrypts the secrets that all servers share with the newest key in this server's key file.
/// The operation is idempotent.
/// </summary>
internal sealed class RekeyEndpoints(CredentialEditor editor, AdminTenantAuthorizer adminTenant)
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapPost("/api/v1/admin/rekey", RekeySecretsAsync)
        .WithSummary("Re-encrypt credentials and keys with the newest encryption key")
        .AcceptsEmptyBody().WithResponseExample("""{"key_id":"5f0c1b7a90d2e344","sealed":12,"left":0}""")
        .ProducesErrors(ApiError.CredentialStore)
        .RequireAuthorization(AccessPolicies.Admin);

    private async Task<ApiResult<RekeyAnswer>> RekeySecretsAsync(ApiCaller caller, CancellationToken token)
    {
        if (await adminTenant.CheckAsync(caller.Tenant, "Re-encrypting secrets", "", token) is { } refusal) return refusal;
        try
        {
            var result = await editor.RekeyAllValuesAsync(caller.ToAuthor(), token);
            return new RekeyAnswer(result.KeyId, result.ReencryptedCount, result.SkippedValues.Count);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            return Refusal.Create(ApiError.CredentialStore, e.Message);
        }
    }
}

/// <summary>The key that is now in use, and how many values were re-encrypted or left as they were.</summary>
internal sealed record RekeyAnswer(string KeyId, int Sealed, int Left);
