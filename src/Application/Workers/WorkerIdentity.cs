using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Identity;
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

    /// <summary>Creates the identity from a certificate and the worker name and tenant in its subject.</summary>
    public static WorkerIdentity FromCertificate(X509Certificate2 certificate, string worker, string tenant) => new(
        new WorkerId(worker),
        tenant == AllTenantsWildcard ? [] : [new TenantId(tenant)],
        Convert.ToHexStringLower(SHA256.HashData(certificate.PublicKey.ExportSubjectPublicKeyInfo())));

    /// <summary>Replaces the fields of a registration that a worker must not choose itself.</summary>
    public AgentRegistration ApplyToRegistration(AgentRegistration registration) =>
        registration with { WorkerId = Worker.Value, CertificateKey = CertificateKey, Tenants = Tenants, InProcess = false };
}
