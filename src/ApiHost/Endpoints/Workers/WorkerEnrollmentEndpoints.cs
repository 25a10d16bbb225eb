using System.Net;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Queries;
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
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1")
            .WithStatus(StatusCodes.Status201Created)
            .ProducesErrors(ApiError.EnrollmentDisabled)
            .RequireAuthorization(AccessPolicies.HumanAdmin);
        group.MapPost("/worker-tokens", IssueTokenAsync)
            .WithSummary("Issue a single-use join token for a worker of the caller's tenant")
            .WithRequestExample("""{"worker_id":"db-east-1","environments":["prod"],"policy":"team"}""");
        group.MapPost("/worker-enrollments", EnrollAsync)
            .WithSummary("Issue a certificate for a worker of the caller's tenant")
            .WithRequestExample("""{"worker_id":"db-east-1","public_key":"-----BEGIN PUBLIC KEY-----\n...\n-----END PUBLIC KEY-----\n"}""");
    }

    private async Task<ApiResult<WorkerEnrollment>> EnrollAsync(
        WorkerEnrollmentRequest request, ApiCaller caller, CancellationToken cancellationToken)
    {
        if (GetDisabledReason(caller.Tenant.Value) is { } reason) return Refusal.Create(ApiError.EnrollmentDisabled, reason);
        var now = time.GetUtcNow();
        using var key = ECDsa.Create();
        key.ImportFromPem(request.PublicKey);
        var detail = $"public key SHA-256 {Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()))}";
        // Record the enrollment first, so that no certificate exists without an audit entry.
        await audit.WriteEntryAsync(caller.ToAuthor().CreateAuditEntry(now, "worker.enroll", request.WorkerId, detail), cancellationToken);
        var authorities = builtInAuthorities.Single();
        var certificate = authorities.SigningAuthority.SignWorkerKey(request.WorkerId, caller.Tenant.Value, key, now);
        var acceptsRemote = !IPAddress.IsLoopback(settings.WorkerPortAddress);
        return new WorkerEnrollment(request.WorkerId, certificate, authorities.TrustBundlePem, GetWorkerUrl(acceptsRemote), acceptsRemote);
    }

    private async Task<ApiResult<IssuedWorkerToken>> IssueTokenAsync(WorkerTokenRequest request, ApiCaller caller, HttpContext context)
    {
        var environments = string.Join(',', request.Environments!.Select(environment => environment.ToWireName()));
        var grant = new WorkerJoinGrant(request.WorkerId, caller.Tenant.Value, environments, request.Policy);
        if ((GetDisabledReason(grant.Tenant) ?? grant.FindProblem()) is { } reason) return Refusal.Create(ApiError.EnrollmentDisabled, reason);

        var authorities = builtInAuthorities.Single();
        var url = request.ParseWorkerUrl() ?? new Uri(GetWorkerUrl(!IPAddress.IsLoopback(settings.WorkerPortAddress)));
        var token = WorkerJoinToken.Create(authorities.SigningAuthority, grant, url, authorities.TrustBundlePem, TimeProvider.System.GetUtcNow());
        var entry = caller.ToAuthor().CreateAuditEntry(time.GetUtcNow(), "worker.token", grant.WorkerId, $"token {token.Id}, {grant.Describe()}");
        await keys.RecordTokenAsync(token.Id, entry, context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        return new IssuedWorkerToken(token.Text, grant.WorkerId, url.GetLeftPart(UriPartial.Authority), token.Credential.ExpiresAt);
    }

    // A worker receives the credentials of the steps that it runs, so the server's operator must opt in before tenant admins can add one.
    private string? GetDisabledReason(string tenant)
    {
        if (!builtInAuthorities.Any()) return "This instance uses your own certificate authority (CA) for workers. Issue the certificate from that CA.";
        if (tenant == WorkerCertificateAuthority.AllTenants) return $"Workers cannot be enrolled for the tenant '{tenant}', because the name is reserved.";
        if (settings.IsDevelopment || settings.AllowsWorkerEnrollment) return null;
        return "Worker enrollment through the API is turned off. Set CAVRA_API__WORKER_ENROLLMENT=true on the server, or run "
            + "`cavra worker enroll` or `sudo CAVRA_DATA=/var/lib/cavra-host cavra worker token` on the server's machine.";
    }

    private string GetWorkerUrl(bool acceptsRemote)
    {
        var port = server.Features.Get<IServerAddressesFeature>()!.Addresses.Select(BindingAddress.Parse).First(a => a.Scheme == "https").Port;
        var host = acceptsRemote ? settings.WorkerPortHostNames.FirstOrDefault() ?? Dns.GetHostName() : "localhost";
        return new UriBuilder(Uri.UriSchemeHttps, host, port).Uri.GetLeftPart(UriPartial.Authority);
    }
}
