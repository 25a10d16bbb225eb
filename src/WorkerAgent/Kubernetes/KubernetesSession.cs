using System.Net;
using System.Security.Cryptography;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

namespace Cavra.Actors.WorkerAgent.Kubernetes;

/// <summary>One step's authenticated connection to its cluster.</summary>
internal sealed class KubernetesSession : IDisposable
{
    private const int MaxIdentityLength = 256;
    private readonly KubernetesAuditTrail _auditTrail;

    private KubernetesSession(KubeAccess access, IPAddress? address, KubernetesAuditTrail auditTrail)
    {
        (Cluster, _auditTrail) = (access.Cluster, auditTrail);
        OwnCredential = new OwnCredentialGuard(Encoding.UTF8.GetString(access.Credential.Span).Trim());
        var (user, ticket) = (EscapeForHeader(access.Requester ?? "unknown"), EscapeForHeader(access.TicketId));
        Client = new KubernetesApiClient(CreateConnection(access) with { Address = address })
        {
            AuditTrail = auditTrail,
            // The audit log records the User-Agent, so it names the run even without impersonation.
            UserAgentSuffix = $"cavra (run {access.RunId}; ticket {ticket}; user {user})",
            IdentityHeaders = !Cluster.Impersonate ? [] :
            [
                new("Impersonate-User", PlannedKubeCluster.ImpersonatedUserPrefix + user),
                new("Impersonate-Group", PlannedKubeCluster.ImpersonatedGroup),
                new("Impersonate-Extra-" + PlannedKubeCluster.RunExtraKey, access.RunId),
                new("Impersonate-Extra-" + PlannedKubeCluster.TicketExtraKey, ticket.Length == 0 ? "none" : ticket),
            ],
        };
    }

    internal PlannedKubeCluster Cluster { get; }

    internal KubernetesApiClient Client { get; }

    internal OwnCredentialGuard OwnCredential { get; }

    /// <summary>The reason for the last refused or failed request. Clients often print only a generic message for it.</summary>
    internal string? LastProblem { get; set; }

    /// <summary>Connects to the cluster and verifies that it accepts the credential.</summary>
    /// <param name="address">The checked address of the API server. If null, the server's name is resolved.</param>
    /// <exception cref="StepStartException">The cluster is unreachable or rejects the credential.</exception>
    internal static async Task<KubernetesSession> OpenAsync(
        KubeAccess access, IPAddress? address, KubernetesAuditTrail auditTrail, CancellationToken cancellationToken)
    {
        KubernetesSession session;
        try
        {
            session = new KubernetesSession(access, address, auditTrail);
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new StepStartException(StepReason.CredentialError,
                $"cluster {access.Cluster.Name}: the CA certificate, client certificate or private key is not valid PEM: {error.Message}");
        }

        try
        {
            await session.VerifyAccessAsync(cancellationToken);
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    public void Dispose() => Client.Dispose();

    /// <summary>Adds the cause to a failed result. Makes the outcome unknown if a mutating request got no response.</summary>
    internal StepExecutionResult AddToResult(StepExecutionResult result, Redactor redactor)
    {
        if (result.Outcome != StepOutcome.Failed)
            return result;
        var detail = LastProblem is null ? result.Detail : $"{result.Detail}: {redactor.MaskText(LastProblem)}";
        return _auditTrail.UnansweredRequest is not { } request ? result with { Detail = detail } : result with
        {
            Outcome = StepOutcome.Unknown,
            Reason = result.Reason is StepReason.Timeout or StepReason.Cancelled ? result.Reason : StepReason.ConnectionLost,
            Detail = $"cluster {Cluster.Name} did not confirm '{redactor.MaskText(request.ToString())}', so the change may or may not have been applied. "
                + $"Look for audit ID {request.AuditId} in the cluster's audit log ({detail})",
        };
    }

    private static KubernetesConnection CreateConnection(KubeAccess access)
    {
        var cluster = access.Cluster;
        var connection =
            new KubernetesConnection(new Uri(cluster.Server)) { CaPem = cluster.CertificateAuthority, TlsServerName = cluster.TlsServerName };
        var credential = Encoding.UTF8.GetString(access.Credential.Span).Trim();
        if (access.HasClientCertificate)
            return connection with { ClientCertificatePem = credential, ClientKeyPem = credential };
        return credential.Length > 0 && !credential.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? connection with { GetToken = () => credential }
            : throw new StepStartException(StepReason.CredentialError,
                $"cluster {cluster.Name}: the credential must contain either a bearer token on one line, or a PEM client certificate and key");
    }

    /// <summary>Percent-encodes the characters that a header cannot contain. Email addresses stay readable.</summary>
    private static string EscapeForHeader(string text)
    {
        var escaped = Uri.EscapeDataString(text).Replace("%40", "@", StringComparison.Ordinal).Replace("%3A", ":", StringComparison.Ordinal);
        return escaped[..Math.Min(escaped.Length, MaxIdentityLength)];
    }

    /// <summary>
    /// Reads API discovery, which every authenticated user can do. kubectl does the same first, but hides the reason if it fails.
    /// </summary>
    private async Task VerifyAccessAsync(CancellationToken cancellationToken)
    {
        KubernetesResponse response;
        try
        {
            response = await Client.GetAsync("/api", cancellationToken);
        }
        catch (KubernetesConnectionException error)
        {
            throw new StepStartException(StepReason.Unreachable, $"cluster {Cluster.Name}: {error.Message}");
        }

        if (response.IsSuccess)
            return;
        var (reason, advice) = response.StatusCode switch
        {
            401 => (StepReason.CredentialError, ". The credential has expired, was revoked or belongs to another cluster. Replace the credential"),
            403 => (StepReason.CredentialError, ". Apply the manifest from 'cavra kube rbac' to grant the missing permission"),
            _ => (StepReason.Unreachable, ""),
        };
        throw new StepStartException(
            reason, $"cluster {Cluster.Name}: the API server returned {response.StatusCode}: {response.GetErrorMessage().TrimEnd('.')}{advice}");
    }
}
