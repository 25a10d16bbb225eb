using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;

/// <summary>
/// Handles <c>/api/v1/host-ca</c>, which shows, creates and rotates the SSH certificate authority that the tenant's hosts trust
/// (docs/guides/hosts.md).
/// </summary>
internal sealed class HostCaEndpoints(
    SshAuthorityService authorities, ISshCertificateSigner signer, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/host-ca").RequireAuthorization(AccessPolicies.Admin);
        group.MapGet("", ListCaKeysAsync, new RouteDoc("List the SSH CA public keys, newest first. There are two keys during a rotation")
        {
            ResponseType = typeof(HostCaAnswer),
        });
        MapCaUpdate("", "Create the SSH certificate authority (CA) if it does not exist",
            "host_ca.create", (store, tenant) => store.TryCreateAuthorityAsync(tenant));
        MapCaUpdate("/rotate",
            "Rotate the SSH CA key. Certificates are signed with both the old and new keys until you retire the old key", "host_ca.rotate",
            (store, tenant) => store.TryStartRotationAsync(tenant));
        MapCaUpdate("/retire", "Retire the previous SSH CA key", "host_ca.retire", (store, tenant) => store.TryRetireOldAuthorityAsync(tenant));

        void MapCaUpdate(string path, string summary, string auditAction, Func<SshAuthorityService, TenantId, Task<bool>> update) =>
            group.MapPost(path, context => UpdateCaAsync(context, auditAction, update), new RouteDoc(summary)
            {
                ResponseType = typeof(HostCaAnswer),
                Body = RequestBodyDoc.Empty,
                BodyExample = "{}",
                ErrorCodes = [ApiError.CredentialStore],
            });
    }

    private async Task ListCaKeysAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        await WritePublicKeysAsync(context);
    }

    private async Task UpdateCaAsync(HttpContext context, string auditAction, Func<SshAuthorityService, TenantId, Task<bool>> update)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null || !await body.ValidateOrWriteProblemAsync(context)) return;

        if (signer != authorities)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.ValidationFailed,
                "The SSH CA is managed in Vault (CAVRA_VAULT__SSH_ROLE). Change it in Vault.");
            return;
        }

        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        try
        {
            if (await update(authorities, actor.Tenant))
            {
                await audit.WriteEntryAsync(
                    new(time.GetUtcNow(), actor.Subject, actor.Tenant, auditAction, "ssh_ca", "ok", actor.Ip,
                        RequestTrace.GetOrCreate(context).TraceId, null),
                    CancellationToken.None);
            }
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.CredentialStore, e.Message);
            return;
        }

        await WritePublicKeysAsync(context);
    }

    private async Task WritePublicKeysAsync(HttpContext context)
    {
        try
        {
            var keys = await signer.GetPublicKeysAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted);
            var response = new HostCaAnswer([.. keys.Select(k => new HostCaKey(k, InventoryHost.ComputeKeyFingerprint(k)))]);
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, response);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException or VaultException)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.CredentialStore, e.Message);
        }
    }
}

/// <summary>The public keys of the SSH certificate authorities that are currently valid.</summary>
internal sealed record HostCaAnswer(ImmutableArray<HostCaKey> Keys);

/// <summary>A public key in the format <c>TYPE BASE64</c>, and its fingerprint.</summary>
internal sealed record HostCaKey(string PublicKey, string Fingerprint);

/// <summary>SSH certificates in OpenSSH format. The certificate from the newest certificate authority is first.</summary>
internal sealed record CertificatesAnswer(ImmutableArray<string> Certificates);
