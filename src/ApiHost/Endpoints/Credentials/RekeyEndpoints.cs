using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGroup("/api/v1/admin")
            .RequireAuthorization(AccessPolicies.Admin)
            .MapPost(
                "/rekey",
                RekeySecretsAsync,
                new RouteDoc("Re-encrypt credentials and keys with the newest encryption key")
                {
                    Body = RequestBodyDoc.Empty,
                    BodyExample = "{}",
                    ResponseExample = """{"key_id":"5f0c1b7a90d2e344","sealed":12,"left":0}""",
                    ErrorCodes = [ApiError.CredentialStore],
                }
            );

    private async Task RekeySecretsAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null || !await body.ValidateOrWriteProblemAsync(context)) return;
        if (await adminTenant.RejectOtherTenantAsync(context, "Re-encrypting secrets")) return;
        try
        {
            var result = await editor.RekeyAllValuesAsync(NamedResourceHelper.GetAuthor(context), context.RequestAborted);
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
            {
                json.WriteStartObject();
                json.WriteString("key_id", result.KeyId);
                json.WriteNumber("sealed", result.ReencryptedCount);
                json.WriteNumber("left", result.SkippedValues.Count);
                json.WriteEndObject();
            });
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.CredentialStore, e.Message);
        }
    }
}
