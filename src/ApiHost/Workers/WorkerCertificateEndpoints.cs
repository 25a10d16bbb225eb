using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Issues certificates on the worker port: the first one for a join token, and later ones for the current certificate.</summary>
internal sealed class WorkerCertificateEndpoints(IEnumerable<WorkerCertificateAuthorityStore> builtInAuthorities, WorkerCertificateIssuer issuer)
{
    private static readonly Refusal NoAuthority = Refusal.Create(
        ApiError.EnrollmentDisabled, "This instance uses your own certificate authority (CA) for workers. Issue the certificate from that CA.");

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
        var peer = DescribePeer(context);
        return ApiResults.From(await issuer.JoinAsync(authority, peer, request.ReadPublicKey(), request.Replace, context.RequestAborted));
    }

    private async Task<ApiResult<WorkerCertificateAnswer>> RenewAsync(HttpContext context, CancellationToken cancellationToken)
    {
        if (builtInAuthorities.SingleOrDefault()?.SigningAuthority is not { } authority) return NoAuthority;
        var identity = WorkerConnectionIdentity.FromHttpContext(context);
        return ApiResults.From(await issuer.RenewAsync(authority, DescribePeer(context), identity, cancellationToken));
    }

    // TLS validates certificates against the system clock, whatever clock the server uses.
    private static WorkerPeer DescribePeer(HttpContext context) =>
        new(context.Connection.ClientCertificate!, context.Connection.RemoteIpAddress?.ToString(), TimeProvider.System.GetUtcNow());
}
