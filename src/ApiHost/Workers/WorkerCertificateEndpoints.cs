using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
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
    private const int MaxRequestLength = 4000;

    // TLS validates certificates against the system clock, whatever clock the server uses.
    private static DateTimeOffset CertificateTime => TimeProvider.System.GetUtcNow();

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost(WorkerCertificateClient.JoinPath, JoinAsync, new RouteDoc("Get a worker's first certificate. The client certificate is a join token")
        {
            Body = new("JoinRequest", static body => ReadJoinRequest(body)),
            BodyExample = """{"certificate_request":"-----BEGIN CERTIFICATE REQUEST-----\n...\n-----END CERTIFICATE REQUEST-----\n"}""",
            ResponseExample = """{"certificate":"-----BEGIN CERTIFICATE-----\n...","connected":false}""",
            ErrorCodes = [ApiError.JoinTokenInvalid, ApiError.WorkerMismatch, ApiError.EnrollmentDisabled],
        }).RequireAuthorization(AccessPolicies.Worker);
        routes.MapPost(WorkerCertificateClient.RenewalPath, RenewAsync, new RouteDoc("Get a new certificate with the same subject and key")
        {
            ResponseExample = """{"certificate":"-----BEGIN CERTIFICATE-----\n...","connected":true}""",
            ErrorCodes = [ApiError.WorkerNotRegistered, ApiError.WorkerMismatch, ApiError.EnrollmentDisabled],
        }).RequireAuthorization(AccessPolicies.Worker);
    }

    private static (byte[]? PublicKey, bool Replace) ReadJoinRequest(JsonBody body)
    {
        var request = body.ReadString(
            "certificate_request", "A signing request for an ECDSA P-256 key, in PEM format. Without it, the token stays unused", MaxRequestLength);
        var publicKey = request is null ? null : ReadPublicKey(request);
        if (request is not null && publicKey is null) body.Fail("certificate_request", "must be a signing request for an ECDSA P-256 key, in PEM format");
        return (publicKey, body.Flag("replace", "Whether to continue although a running worker of the tenant has the same name") == true);
    }

    // Loading verifies the request's signature. Its subject and extensions are ignored.
    private static byte[]? ReadPublicKey(string pem)
    {
        try
        {
            using var key = CertificateRequest.LoadSigningRequestPem(pem, HashAlgorithmName.SHA256).PublicKey.GetECDsaPublicKey();
            return key?.ExportParameters(includePrivateParameters: false).Curve.Oid?.Value == ECCurve.NamedCurves.nistP256.Oid.Value
                ? key?.ExportSubjectPublicKeyInfo()
                : null;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException or NotSupportedException)
        {
            return null;
        }
    }

    private static Task WriteResultAsync(HttpContext context, string? certificate, bool isConnected) =>
        ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, json =>
        {
            json.WriteStartObject();
            json.WriteString("certificate", certificate);
            json.WriteBoolean("connected", isConnected);
            json.WriteEndObject();
        });

    private async Task JoinAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (publicKey, replace) = ReadJoinRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context) || await FindAuthorityOrWriteProblemAsync(context) is not { } authority) return;
        var token = context.Connection.ClientCertificate!;
        // A connection can outlive the certificate that opened it.
        if (WorkerJoinGrant.FromCertificate(token) is not { } grant || new DateTimeOffset(token.NotAfter) < CertificateTime)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.JoinTokenInvalid, "The client certificate is not a current join token.");
            return;
        }

        var id = WorkerJoinToken.GetId(token);
        // The API records its own tokens when it issues them, so this entry is written only for those made from the data directory.
        var issued = CreateAuditEntry(
            context, Actor.ForSystem(new(grant.Tenant)), "worker.token", grant.WorkerId, $"token {id}, issued on the server, {grant.Describe()}");
        await keys.RecordTokenAsync(id, issued, context.RequestAborted);
        if (publicKey is null) await WriteResultAsync(context, null, isConnected: false);
        else await UseTokenAsync(context, authority, id, grant, publicKey, replace);
    }

    private async Task UseTokenAsync(
        HttpContext context, WorkerCertificateAuthority authority, string id, WorkerJoinGrant grant, byte[] publicKey, bool replace)
    {
        var (key, tenant) = (Convert.ToHexStringLower(SHA256.HashData(publicKey)), new TenantId(grant.Tenant));
        var identity = new WorkerIdentity(new(grant.WorkerId), [tenant], key);
        var worker = await clients.CreateForWorker(identity).WorkerGrain.GetWorkerViewAsync();
        var isRunning = worker is { State: not WorkerState.Offline };
        var isSameKey = await keys.FindRegisteredKeyAsync(grant.WorkerId, context.RequestAborted) == key;
        if (isRunning && !isSameKey && !(replace && worker is not null && worker.IsAvailableToTenant(tenant) && !worker.IsShared()))
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.WorkerMismatch,
                $"A worker named {grant.WorkerId} is already running. Create a token for another name. "
                    + "To replace that worker, stop it and join with a token that has not been used.");
            return;
        }

        var used = CreateAuditEntry(context, identity.Actor, "worker.join", grant.WorkerId,
            $"token {id}, {grant.Describe()}, public key SHA-256 {key}");
        if (await keys.UseTokenAsync(id, key, used, context.RequestAborted) != key
            || await keys.IsKeyRetiredAsync(grant.WorkerId, key, context.RequestAborted))
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.JoinTokenInvalid,
                "The join token has already been used, or its worker was unregistered. Create another one with `cavra worker token`.");
            return;
        }

        using var workerKey = ECDsa.Create();
        workerKey.ImportSubjectPublicKeyInfo(publicKey, out _);
        var isConnected = isRunning && isSameKey && worker?.Transport is not null;
        await WriteResultAsync(context, authority.SignJoinedKey(grant, workerKey, CertificateTime), isConnected);
    }

    private async Task RenewAsync(HttpContext context)
    {
        if (await FindAuthorityOrWriteProblemAsync(context) is not { } authority) return;
        var (identity, current) = (WorkerConnectionIdentity.FromHttpContext(context), context.Connection.ClientCertificate!);
        var (workerId, key) = (identity.Worker.Value, identity.CertificateKey);
        using var publicKey = current.GetECDsaPublicKey();
        if (await keys.IsKeyRetiredAsync(workerId, key, context.RequestAborted))
            await ProblemResponseWriter.WriteAsync(context, ApiError.WorkerMismatch,
                $"An admin unregistered {workerId}, so its certificate is not renewed. Join again with a new token.");
        else if (publicKey is null || new DateTimeOffset(current.NotAfter) < CertificateTime
            || await keys.FindRegisteredKeyAsync(workerId, context.RequestAborted) != key)
            await WorkerRegistrationEndpoints.WriteNotRegisteredAsync(context);
        else
        {
            await audit.WriteEntryAsync(
                CreateAuditEntry(context, identity.Actor, "worker.renew", workerId, $"public key SHA-256 {key}"), context.RequestAborted);
            await WriteResultAsync(context, authority.SignClientKey(current.SubjectName, publicKey, CertificateTime), isConnected: true);
        }
    }

    private async Task<WorkerCertificateAuthority?> FindAuthorityOrWriteProblemAsync(HttpContext context)
    {
        if (builtInAuthorities.SingleOrDefault() is { } authorities) return authorities.SigningAuthority;
        await ProblemResponseWriter.WriteAsync(context, ApiError.EnrollmentDisabled,
            "This instance uses your own certificate authority (CA) for workers. Issue the certificate from that CA.");
        return null;
    }

    private AuditEntry CreateAuditEntry(HttpContext context, Actor actor, string action, string workerId, string detail) =>
        new(time.GetUtcNow(), actor.Subject, actor.Tenant, action, workerId, "ok", context.Connection.RemoteIpAddress?.ToString(), null, detail);
}
