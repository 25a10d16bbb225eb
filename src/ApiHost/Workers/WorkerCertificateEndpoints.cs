using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Issues certificates on the worker port: the first one for a join token, and later ones for the current certificate.</summary>
internal sealed class WorkerCertificateEndpoints(
    IEnumerable<WorkerCertificateAuthorityStore> builtInAuthorities, IWorkerKeyStore keys, WorkerGrainClientFactory clients, IAuditLog audit,
    TimeProvider time)
{
    private static readonly Refusal NoAuthority = Refusal.Create(
        ApiError.EnrollmentDisabled, "This instance uses your own certificate authority (CA) for workers. Issue the certificate from that CA.");

    // TLS validates certificates against the system clock, whatever clock the server uses.
    private static DateTimeOffset CertificateTime => TimeProvider.System.GetUtcNow();

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("")
            .ProducesErrors(ApiError.WorkerMismatch, ApiError.EnrollmentDisabled)
            .RequireAuthorization(AccessPolicies.Worker);
        group.MapPost(WorkerCertificateClient.JoinPath, JoinAsync)
            .WithSummary("Get a worker's first certificate. The client certificate is a join token")
            .WithRequestExample("""{"certificate_request":"-----BEGIN CERTIFICATE REQUEST-----\n...\n-----END CERTIFICATE REQUEST-----\n"}""")
            .WithResponseExample("""{"certificate":"-----BEGIN CERTIFICATE-----\n...","connected":false}""")
            .ProducesErrors(ApiError.JoinTokenInvalid);
        group.MapPost(WorkerCertificateClient.RenewalPath, RenewAsync)
            .WithSummary("Get a new certificate with the same subject and key")
            .WithResponseExample("""{"certificate":"-----BEGIN CERTIFICATE-----\n...","connected":true}""")
            .ProducesErrors(ApiError.WorkerNotRegistered);
    }

    private async Task<ApiResult<WorkerCertificateAnswer>> JoinAsync(JoinRequest request, HttpContext context)
    {
        if (builtInAuthorities.SingleOrDefault()?.SigningAuthority is not { } authority) return NoAuthority;
        var token = context.Connection.ClientCertificate!;
        // A connection can outlive the certificate that opened it.
        if (WorkerJoinGrant.FromCertificate(token) is not { } grant || new DateTimeOffset(token.NotAfter) < CertificateTime)
            return Refusal.Create(ApiError.JoinTokenInvalid, "The client certificate is not a current join token.");

        var id = WorkerJoinToken.GetId(token);
        // The API records its own tokens when it issues them, so this entry is written only for those made from the data directory.
        var issued = CreateAuditEntry(
            context, Actor.ForSystem(new(grant.Tenant)), "worker.token", grant.WorkerId, $"token {id}, issued on the server, {grant.Describe()}");
        await keys.RecordTokenAsync(id, issued, context.RequestAborted);
        if (request.ReadPublicKey() is not { } publicKey) return new WorkerCertificateAnswer(null, Connected: false);
        return await UseTokenAsync(context, authority, id, grant, publicKey, request.Replace);
    }

    private async Task<ApiResult<WorkerCertificateAnswer>> UseTokenAsync(
        HttpContext context, WorkerCertificateAuthority authority, string id, WorkerJoinGrant grant, byte[] publicKey, bool replace)
    {
        var (key, tenant) = (Convert.ToHexStringLower(SHA256.HashData(publicKey)), new TenantId(grant.Tenant));
        var identity = new WorkerIdentity(new(grant.WorkerId), [tenant], key);
        var worker = await clients.CreateForWorker(identity).WorkerGrain.GetWorkerViewAsync();
        var isRunning = worker is { State: not WorkerState.Offline };
        var isSameKey = await keys.FindRegisteredKeyAsync(grant.WorkerId, context.RequestAborted) == key;
        if (isRunning && !isSameKey && !(replace && worker is not null && worker.IsAvailableToTenant(tenant) && !worker.IsShared()))
        {
            return Refusal.Create(ApiError.WorkerMismatch,
                $"A worker named {grant.WorkerId} is already running. Create a token for another name. "
                    + "To replace that worker, stop it and join with a token that has not been used.");
        }

        var used = CreateAuditEntry(context, identity.Actor, "worker.join", grant.WorkerId,
            $"token {id}, {grant.Describe()}, public key SHA-256 {key}");
        if (await keys.UseTokenAsync(id, key, used, context.RequestAborted) != key
            || await keys.IsKeyRetiredAsync(grant.WorkerId, key, context.RequestAborted))
        {
            return Refusal.Create(ApiError.JoinTokenInvalid,
                "The join token has already been used, or its worker was unregistered. Create another one with `cavra worker token`.");
        }

        using var workerKey = ECDsa.Create();
        workerKey.ImportSubjectPublicKeyInfo(publicKey, out _);
        var isConnected = isRunning && isSameKey && worker?.Transport is not null;
        return new WorkerCertificateAnswer(authority.SignJoinedKey(grant, workerKey, CertificateTime), isConnected);
    }

    private async Task<ApiResult<WorkerCertificateAnswer>> RenewAsync(HttpContext context, CancellationToken cancellationToken)
    {
        if (builtInAuthorities.SingleOrDefault()?.SigningAuthority is not { } authority) return NoAuthority;
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        var (workerId, key) = (identity.Worker.Value, identity.CertificateKey);
        if (await keys.IsKeyRetiredAsync(workerId, key, cancellationToken))
            return Refusal.Create(ApiError.WorkerMismatch, $"An admin unregistered {workerId}, so its certificate is not renewed. Join again with a new token.");

        var current = context.Connection.ClientCertificate!;
        using var publicKey = current.GetECDsaPublicKey();
        var hasExpired = new DateTimeOffset(current.NotAfter) < CertificateTime;
        if (publicKey is null || hasExpired || await keys.FindRegisteredKeyAsync(workerId, cancellationToken) != key)
            return WorkerRegistrationEndpoints.NotRegistered;

        var entry = CreateAuditEntry(context, identity.Actor, "worker.renew", workerId, $"public key SHA-256 {key}");
        await audit.WriteEntryAsync(entry, cancellationToken);
        return new WorkerCertificateAnswer(authority.SignClientKey(current.SubjectName, publicKey, CertificateTime), Connected: true);
    }

    private AuditEntry CreateAuditEntry(HttpContext context, Actor actor, string action, string workerId, string detail) =>
        new(time.GetUtcNow(), actor.Subject, actor.Tenant, action, workerId, "ok", context.Connection.RemoteIpAddress?.ToString(), null, detail);
}
