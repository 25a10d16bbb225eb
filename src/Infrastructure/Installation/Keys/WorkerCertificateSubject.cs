using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>The worker identity in a certificate's subject. The caller must have validated the certificate chain.</summary>
/// <param name="WorkerId">The subject CN.</param>
/// <param name="Tenant">The subject O: the tenant that the worker serves, or <see cref="WorkerCertificateAuthority.AllTenants"/>.</param>
public sealed record WorkerCertificateSubject(string WorkerId, string Tenant)
{
    internal const string EnvironmentsAttribute = "cavra-environments";
    internal const string PolicyAttribute = "cavra-policy";

    private const string UnitOid = "2.5.4.11";
    private const string CommonNameOid = "2.5.4.3";
    private const string OrganizationOid = "2.5.4.10";

    /// <summary>The environments that a joined worker can serve, separated by commas. Null if the certificate sets no limit.</summary>
    public string? Environments { get; init; }

    /// <summary>The most that a joined worker can accept, as in its <c>--policy</c>. Null if the certificate sets no limit.</summary>
    public string? Policy { get; init; }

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
        return string.IsNullOrEmpty(worker) || string.IsNullOrEmpty(tenant) ? null : new WorkerCertificateSubject(worker, tenant)
        {
            Environments = ReadAttribute(certificate, EnvironmentsAttribute),
            Policy = ReadAttribute(certificate, PolicyAttribute),
        };
    }

    /// <summary>Returns the value of the subject's first OU of the form <c>NAME=VALUE</c>, or null.</summary>
    internal static string? ReadAttribute(X509Certificate2 certificate, string name) => certificate.SubjectName.EnumerateRelativeDistinguishedNames()
        .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == UnitOid)
        .Select(part => part.GetSingleElementValue())
        .FirstOrDefault(unit => unit?.StartsWith(name + "=", StringComparison.Ordinal) == true)?[(name.Length + 1)..];
}
