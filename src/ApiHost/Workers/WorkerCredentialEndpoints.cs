using System.Net.Mime;
using Cavra.Actors.ApiHost.Endpoints.Hosts.Certificates;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Endpoints on the worker port that issue leases, record their status, and sign SSH certificates for a login to a host.</summary>
internal sealed class WorkerCredentialEndpoints(CredentialLeaseService leases, LoginCertificateIssuer certifier)
{
    private const string Accepted = """{"accepted":true}""";

    public void Map(IEndpointRouteBuilder group)
    {
        group.MapPost("/{worker_id}/credentials", LeaseAsync)
            .WithSummary("Get the credentials for the worker's current step")
            .WithRequestExample("""{"session_id":1,"assignment_id":"asg-1-1","step_number":1,"attempt":1}""")
            .WithResponseExample(
                """{"leases":[{"lease_id":"asg-1-1/1/1/cred-x","credential_id":"cred-x","ttl_s":300,"source":"local","value":"Li4u"}]}""")
            .ProducesErrors(
                ApiError.StaleAssignment, ApiError.LeaseReplayed, ApiError.CredentialError, ApiError.UnknownCredential, ApiError.CredentialScope,
                ApiError.NotFound);
        group.MapPost("/{worker_id}/credentials/notes", RecordNewsAsync)
            .WithSummary("Report status updates for credential leases")
            .WithRequestExample(
                """{"session_id":1,"assignment_id":"asg-1-1","step_number":1,"attempt":1,"notes":[{"lease_id":"asg-1-1/1/1/cred-x","news":"revoked"}]}""")
            .WithResponseExample(Accepted);
        group.MapPost("/{worker_id}/certificates", IssueCertificatesAsync)
            .WithSummary("Get SSH certificates for the worker's current step. The certificates allow only the approved script to run")
            .WithResponseExample("""{"certificates":["ecdsa-sha2-nistp256-cert-v01@openssh.com AAAA"]}""")
            .ProducesErrors(ApiError.StaleAssignment, ApiError.NoSuchHost, ApiError.CredentialError, ApiError.NotFound);
    }

    /// <summary>Responds with secret values, which leave the server only here. They are written from a buffer that is then cleared.</summary>
    private async Task<IResult> LeaseAsync(LeaseRequest request, WorkerConnectionIdentity identity, HttpContext context)
    {
        var traceId = RequestTrace.GetOrCreate(context).TraceId;
        var (granted, refusal) = await leases.LeaseCredentialsAsync(identity.Worker, request.ToStepAttempt(), traceId);
        if (granted is null) return refusal!.ToResult();
        using (granted)
        using (var response = LeaseResponseSerializer.Serialize(granted))
        {
            context.Response.Headers.CacheControl = "no-store";
            await ApiResponseWriter.WriteBytesAsync(context, StatusCodes.Status200OK, MediaTypeNames.Application.Json, response.WrittenMemory);
        }

        return TypedResults.Empty;
    }

    /// <summary>The response is the same whether or not a lease was still open, so retries are safe.</summary>
    private async Task<IResult> RecordNewsAsync(LeaseNews news, WorkerConnectionIdentity identity)
    {
        await leases.RecordLeaseUpdatesAsync(identity.Worker, news.ToStepAttempt(), news.ToNotes());
        return TypedResults.Text(Accepted, MediaTypeNames.Application.Json);
    }

    private async Task<ApiResult<CertificatesAnswer>> IssueCertificatesAsync(SshCertificateRequest request, WorkerConnectionIdentity identity)
    {
        var (certificates, refusal) = await certifier.IssueCertificatesAsync(identity.Worker, request.ToCertificateRequest());
        return refusal is null ? new CertificatesAnswer(certificates) : refusal;
    }
}
