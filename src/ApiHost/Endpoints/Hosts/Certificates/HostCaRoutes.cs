using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;

/// <summary>
/// Handles <c>/api/v1/host-ca</c>, which shows, creates and rotates the SSH certificate authority that the tenant's hosts trust
/// (docs/guides/ssh-certificates.md).
/// </summary>
internal sealed class HostCaRoutes(SshAuthorities authorities, ILoginSigner signer, IClusterFormat format, IAuditLog audit, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/host-ca").RequireAuthorization(AccessPolicies.Admin);
        group.Get("", Show, new RouteDoc("List the SSH CA public keys, newest first. There are two keys during a rotation")
        {
            Answer = typeof(HostCaAnswer),
        });
        Change("", "Create the SSH CA if it does not exist", "host_ca.create", (all, tenant) => all.Create(tenant));
        Change("/rotate",
            "Rotate the SSH CA. Both keys sign certificates until the old one is retired", "host_ca.rotate", (all, tenant) => all.Rotate(tenant));
        Change("/retire", "Retire the previous SSH CA key", "host_ca.retire", (all, tenant) => all.Retire(tenant));

        void Change(string path, string summary, string action, Func<SshAuthorities, TenantId, Task<bool>> change) =>
            group.Post(path, context => Handle(context, action, change), new RouteDoc(summary)
            {
                Answer = typeof(HostCaAnswer),
                Body = BodyDoc.Empty,
                BodyExample = "{}",
                Codes = [ApiError.ClusterUpgrading, ApiError.CredentialStore],
            });
    }

    private async Task Show(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        await Write(context);
    }

    private async Task Handle(HttpContext context, string action, Func<SshAuthorities, TenantId, Task<bool>> change)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null || !await body.IsGood(context)) return;
        if (format.Level < FormatLevel.Third)
        {
            await ProblemAnswer.Write(context, ApiError.ClusterUpgrading,
                "Some servers or workers still run an earlier release. Upgrade them first.");
            return;
        }

        if (signer != authorities)
        {
            await ProblemAnswer.Write(context, ApiError.ValidationFailed,
                "The SSH CA is managed in Vault (CAVRA_VAULT__SSH_ROLE). Change it in Vault.");
            return;
        }

        var actor = Caller.ActorOf(context);
        try
        {
            if (await change(authorities, actor.Tenant))
            {
                await audit.Write(
                    new(time.GetUtcNow(), actor.Subject, actor.Tenant, action, "ssh_ca", "ok", actor.Ip, RequestTrace.Of(context).TraceId, null),
                    CancellationToken.None);
            }
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            await ProblemAnswer.Write(context, ApiError.CredentialStore, e.Message);
            return;
        }

        await Write(context);
    }

    private async Task Write(HttpContext context)
    {
        try
        {
            var keys = await signer.PublicKeys(Caller.Of(context).Actor.Tenant, context.RequestAborted);
            var answer = new HostCaAnswer([.. keys.Select(k => new HostCaKey(k, InventoryHost.FingerprintOf(k)))]);
            await Answer.Json(context, StatusCodes.Status200OK, answer);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException or VaultException)
        {
            await ProblemAnswer.Write(context, ApiError.CredentialStore, e.Message);
        }
    }
}

/// <summary>The public keys of the SSH certificate authorities that are currently valid.</summary>
internal sealed record HostCaAnswer(ImmutableArray<HostCaKey> Keys);

/// <summary>A public key in the format <c>TYPE BASE64</c>, and its fingerprint.</summary>
internal sealed record HostCaKey(string PublicKey, string Fingerprint);

/// <summary>SSH certificates in OpenSSH format. The certificate from the newest certificate authority is first.</summary>
internal sealed record CertificatesAnswer(ImmutableArray<string> Certificates);
