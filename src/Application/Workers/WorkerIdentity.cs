using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>A worker's identity, taken from a certificate that the TLS handshake has validated.</summary>
/// <param name="Worker">The subject's common name.</param>
/// <param name="Tenants">The tenant that the worker serves. Empty means every tenant, as for local development workers.</param>
/// <param name="CertificateKey">The SHA-256 of the certificate's public key, in hex. A worker name belongs to one key.</param>
public record WorkerIdentity(WorkerId Worker, ImmutableArray<TenantId> Tenants, string CertificateKey)
{
    private const string AllTenantsWildcard = "*";

    /// <summary>The worker as an actor in audit entries.</summary>
    public Actor Actor => Actor.ForWorker(Worker, Tenants.IsEmpty ? new TenantId(AllTenantsWildcard) : Tenants[0]);

    /// <summary>The environments that the worker's join token allowed, separated by commas, or null if there is no limit.</summary>
    public string? AllowedEnvironments { get; init; }

    /// <summary>The <c>--policy</c> that the worker's join token allowed, or null if there is no limit.</summary>
    public string? AllowedPolicy { get; init; }

    /// <summary>Creates the identity from a certificate and the worker name and tenant in its subject.</summary>
    public static WorkerIdentity FromCertificate(
        X509Certificate2 certificate, string worker, string tenant, string? environments = null, string? policy = null) => new(
        new WorkerId(worker),
        tenant == AllTenantsWildcard ? [] : [new TenantId(tenant)],
        Convert.ToHexStringLower(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo())))
        { AllowedEnvironments = environments, AllowedPolicy = policy };

    /// <summary>Refuses a registration that asks for more than the worker's join token allowed.</summary>
    public Refusal? FindRegistrationRefusal(AgentRegistration registration)
    {
        if (AllowedEnvironments?.Split(',') is { } allowed
            && registration.Environments.Any(e => !allowed.Contains(e.ToWireName(), StringComparer.Ordinal)))
            return Refusal.Create(ApiError.WorkerMismatch,
                $"Worker '{Worker}' joined for {AllowedEnvironments} only. Correct its --environments, or join again with a new token.");
        var requested = registration.Labels.GetValueOrDefault(WorkerPolicyLabel.Name) == WorkerPolicyLabel.Accepted ? WorkerPolicyLabel.Accepted
            : registration.Capabilities.Contains(WorkerPresetRules.Capability) ? "team"
            : null;
        return AllowedPolicy is null or WorkerPolicyLabel.Accepted || requested is null || requested == AllowedPolicy
            ? null
            : Refusal.Create(ApiError.WorkerMismatch,
                $"Worker '{Worker}' joined with the policy '{AllowedPolicy}', not '{requested}'. Correct its --policy, or join again with a new token.");
    }

    /// <summary>Replaces the fields of a registration that a worker must not choose itself.</summary>
    public AgentRegistration ApplyToRegistration(AgentRegistration registration)
    {
        var volumeKey = WorkerVolumeProof.FindProvenKey(registration.Labels, CertificateKey);
        return registration with
        {
            WorkerId = Worker.Value,
            CertificateKey = volumeKey ?? CertificateKey,
            PresentedKey = volumeKey is null ? null : CertificateKey,
            Labels = registration.Labels.RemoveRange([WorkerVolumeProof.KeyLabel, WorkerVolumeProof.SignatureLabel]),
            Tenants = Tenants,
            InProcess = false,
        };
    }
}
