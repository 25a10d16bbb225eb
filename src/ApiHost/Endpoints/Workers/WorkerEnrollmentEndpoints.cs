using System.Net;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;

namespace Cavra.Actors.ApiHost.Endpoints.Workers;

/// <summary>The certificates that a new worker needs, and the address that it connects to.</summary>
/// <param name="WorkerId">The worker's ID.</param>
/// <param name="Certificate">The worker's certificate in PEM format, for the <c>--cert</c> option. It is valid for one year.</param>
/// <param name="CaCertificates">The CA certificates in PEM format, for the <c>--ca</c> option.</param>
/// <param name="WorkerUrl">The URL of this server's worker port, for the <c>--api</c> option.</param>
/// <param name="AcceptsRemoteWorkers">False if the worker port accepts connections only from the server's own machine.</param>
internal sealed record WorkerEnrollment(string WorkerId, string Certificate, string CaCertificates, string WorkerUrl, bool AcceptsRemoteWorkers);

/// <summary>A single-use token that enrolls a worker.</summary>
/// <param name="Token">The secret to paste into <c>cavra worker join</c>. It cannot be retrieved again.</param>
/// <param name="WorkerId">The worker's ID.</param>
/// <param name="WorkerUrl">The URL of the worker port that the worker connects to.</param>
/// <param name="ExpiresAt">When the token expires.</param>
internal sealed record IssuedWorkerToken(string Token, string WorkerId, string WorkerUrl, DateTimeOffset ExpiresAt);

/// <summary>Lets admins add a worker, by signing its public key or issuing a join token. The server never sees the private key.</summary>
internal sealed class WorkerEnrollmentEndpoints(
    ApiSettings settings, IEnumerable<WorkerCertificateAuthorityStore> builtInAuthorities, IServer server, IAuditLog audit, TimeProvider time,
    IWorkerKeyStore keys)
{
    private const int MaxPublicKeyLength = 1000;
    private const int MaxTextLength = 300;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/v1/worker-tokens", IssueTokenAsync, new RouteDoc("Issue a single-use join token for a worker of the caller's tenant")
        {
            Status = 201,
            ResponseType = typeof(IssuedWorkerToken),
            Body = new("WorkerTokenRequest", static body => ReadTokenRequest(body, "demo")),
            BodyExample = """{"worker_id":"db-east-1","environments":["prod"],"policy":"team"}""",
            ErrorCodes = [ApiError.EnrollmentDisabled],
        }).RequireAuthorization(AccessPolicies.HumanAdmin);
        routes.MapPost("/api/v1/worker-enrollments", EnrollWorkerAsync, new RouteDoc("Issue a certificate for a worker of the caller's tenant")
        {
            Status = 201,
            ResponseType = typeof(WorkerEnrollment),
            Body = new("WorkerEnrollmentRequest", static body => ReadRequest(body)),
            BodyExample = """{"worker_id":"db-east-1","public_key":"-----BEGIN PUBLIC KEY-----\n...\n-----END PUBLIC KEY-----\n"}""",
            ErrorCodes = [ApiError.EnrollmentDisabled],
        }).RequireAuthorization(AccessPolicies.HumanAdmin);
    }

    private static string ReadWorkerId(JsonBody body)
    {
        var workerId = body.ReadName("worker_id", "The ID of the new worker", WorkerCertificateAuthority.MaxWorkerIdLength, required: true);
        if (workerId is not null && !WorkerCertificateAuthority.IsValidWorkerId(workerId))
            body.Fail("worker_id", "must start with a letter or digit and contain only letters, digits, dots, dashes and underscores");
        return workerId ?? "";
    }

    private static (WorkerJoinGrant Grant, Uri? WorkerUrl) ReadTokenRequest(JsonBody body, string tenant)
    {
        var workerId = ReadWorkerId(body);
        var environments = string.Join(',', body.ReadEnumList<TargetEnvironment>(
            "environments", "The environments that the worker can serve", 3, MaxTextLength, "each item", required: true).Select(e => e.ToWireName()));
        if (environments.Length == 0) body.Fail("environments", "must contain at least one environment");
        var policy = body.ReadString("policy", "The policy that the worker enforces: local (default), team or accepted", MaxTextLength);
        if (policy is not (null or WorkerJoinGrant.DefaultPolicy or "team" or "accepted")) body.Fail("policy", "must be local, team or accepted");
        if (body.ReadString("tenant", "The tenant that the worker serves. It must be the caller's", MaxTextLength) is { } named && named != tenant)
            body.Fail("tenant", "must be your own tenant");
        var urlText = body.ReadString("worker_url", "The URL at which the worker reaches the worker port (default: the server's name)", MaxTextLength);
        var url = urlText is null ? null : WorkerJoinToken.ParseWorkerUrl(urlText);
        if (urlText is not null && url is null) body.Fail("worker_url", "must be an https URL without a path");
        return (new(workerId, tenant, environments, policy ?? WorkerJoinGrant.DefaultPolicy), url);
    }

    private static (string WorkerId, string PublicKey) ReadRequest(JsonBody body)
    {
        var workerId = ReadWorkerId(body);
        var publicKey = body.ReadString("public_key", "The worker's ECDSA P-256 public key, in PEM format", MaxPublicKeyLength, required: true);
        if (publicKey is not null && !IsP256PublicKey(publicKey))
            body.Fail("public_key", "must be an ECDSA P-256 public key in PEM format (BEGIN PUBLIC KEY)");
        return (workerId, publicKey ?? "");
    }

    private static bool IsP256PublicKey(string pem)
    {
        if (!pem.TrimStart().StartsWith("-----BEGIN PUBLIC KEY-----", StringComparison.Ordinal)) return false;
        using var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);
            return key.ExportParameters(includePrivateParameters: false).Curve.Oid?.Value == ECCurve.NamedCurves.nistP256.Oid.Value;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            return false;
        }
    }

    private async Task EnrollWorkerAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (workerId, publicKey) = ReadRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var (author, now) = (NamedResourceHelper.GetAuthor(context), time.GetUtcNow());
        if (GetDisabledReason(author.Actor.Tenant.Value) is { } reason)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.EnrollmentDisabled, reason);
            return;
        }

        using var key = ECDsa.Create();
        key.ImportFromPem(publicKey);
        var detail = $"public key SHA-256 {Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()))}";
        // Record the enrollment first, so that no certificate exists without an audit entry.
        await audit.WriteEntryAsync(author.CreateAuditEntry(now, "worker.enroll", workerId, detail), context.RequestAborted);
        var authorities = builtInAuthorities.Single();
        var certificate = authorities.SigningAuthority.SignWorkerKey(workerId, author.Actor.Tenant.Value, key, now);
        var acceptsRemote = !IPAddress.IsLoopback(settings.WorkerPortAddress);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status201Created,
            new WorkerEnrollment(workerId, certificate, authorities.TrustBundlePem, GetWorkerUrl(acceptsRemote), acceptsRemote));
    }

    private async Task IssueTokenAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var author = NamedResourceHelper.GetAuthor(context);
        var (grant, url) = ReadTokenRequest(body, author.Actor.Tenant.Value);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        if ((GetDisabledReason(grant.Tenant) ?? grant.FindProblem()) is { } reason)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.EnrollmentDisabled, reason);
            return;
        }

        var authorities = builtInAuthorities.Single();
        url ??= new Uri(GetWorkerUrl(!IPAddress.IsLoopback(settings.WorkerPortAddress)));
        var token = WorkerJoinToken.Create(authorities.SigningAuthority, grant, url, authorities.TrustBundlePem, TimeProvider.System.GetUtcNow());
        var entry = author.CreateAuditEntry(time.GetUtcNow(), "worker.token", grant.WorkerId, $"token {token.Id}, {grant.Describe()}");
        await keys.RecordTokenAsync(token.Id, entry, context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status201Created,
            new IssuedWorkerToken(token.Text, grant.WorkerId, url.GetLeftPart(UriPartial.Authority), token.Credential.ExpiresAt));
    }

    // A worker receives the credentials of the steps that it runs, so the server's operator must opt in before tenant admins can add one.
    private string? GetDisabledReason(string tenant) =>
        !builtInAuthorities.Any() ? "This instance uses your own certificate authority (CA) for workers. Issue the certificate from that CA."
        : tenant == WorkerCertificateAuthority.AllTenants ? $"Workers cannot be enrolled for the tenant '{tenant}', because the name is reserved."
        : !settings.IsDevelopment && !settings.AllowsWorkerEnrollment
            ? "Worker enrollment through the API is turned off. Set CAVRA_API__WORKER_ENROLLMENT=true on the server, or run "
                + "`cavra worker enroll` or `sudo CAVRA_DATA=/var/lib/cavra-host cavra worker token` on the server's machine."
        : null;

    private string GetWorkerUrl(bool acceptsRemote)
    {
        var port = server.Features.Get<IServerAddressesFeature>()!.Addresses.Select(BindingAddress.Parse).First(a => a.Scheme == "https").Port;
        var host = acceptsRemote ? settings.WorkerPortHostNames.FirstOrDefault() ?? Dns.GetHostName() : "localhost";
        return new UriBuilder(Uri.UriSchemeHttps, host, port).Uri.GetLeftPart(UriPartial.Authority);
    }
}
