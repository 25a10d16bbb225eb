using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>The worker identity in a certificate's subject. The caller must have validated the certificate chain.</summary>
/// <param name="WorkerId">The subject CN.</param>
/// <param name="Tenant">The subject O: the tenant that the worker serves, or <see cref="WorkerCertificateAuthority.AllTenants"/>.</param>
public sealed record WorkerCertificateSubject(string WorkerId, string Tenant)
{
    private const string CommonNameOid = "2.5.4.3";
    private const string OrganizationOid = "2.5.4.10";

    /// <summary>
    /// Parses a certificate's subject. Returns null unless it has exactly one CN and one O, because duplicates would be ambiguous.
    /// </summary>
    public static WorkerCertificateSubject? FromCertificate(X509Certificate2 certificate)
    {
        string? worker = null, tenant = null;
        foreach (var part in certificate.SubjectName.EnumerateRelativeDistinguishedNames())
        {
            if (part.HasMultipleElements) return null;
            var kind = part.GetSingleElementType().Value;
            if (kind is not (CommonNameOid or OrganizationOid)) continue;
            if ((kind == CommonNameOid ? worker : tenant) is not null) return null;
            if (kind == CommonNameOid) worker = part.GetSingleElementValue();
            else tenant = part.GetSingleElementValue();
        }
        return string.IsNullOrEmpty(worker) || string.IsNullOrEmpty(tenant) ? null : new WorkerCertificateSubject(worker, tenant);
    }
}
