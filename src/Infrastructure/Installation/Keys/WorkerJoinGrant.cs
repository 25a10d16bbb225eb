using System.Security.Cryptography.X509Certificates;

namespace Cavra.Actors.Installation.Keys;

/// <summary>What a join token allows. The worker CA signs it as the subject of the token's certificate.</summary>
/// <param name="Environments">The environments that the worker can serve, separated by commas.</param>
/// <param name="Policy">The most that the worker can accept: <c>local</c>, <c>team</c> or <c>accepted</c>.</param>
public sealed record WorkerJoinGrant(string WorkerId, string Tenant, string Environments, string Policy)
{
    public const string DefaultPolicy = "local";

    private const string WorkerAttribute = "cavra-join-worker";
    private const string TenantAttribute = "cavra-join-tenant";
    private const int MaxTenantLength = 128;

    /// <summary>Reads the grant from a token's certificate. Returns null for any other certificate, such as a worker's.</summary>
    public static WorkerJoinGrant? FromCertificate(X509Certificate2 certificate)
    {
        string? Read(string name) => WorkerCertificateSubject.ReadAttribute(certificate, name);
        return WorkerCertificateSubject.FromCertificate(certificate) is null
            && Read(WorkerAttribute) is { } worker && Read(TenantAttribute) is { } tenant
            && Read(WorkerCertificateSubject.EnvironmentsAttribute) is { } environments
            && Read(WorkerCertificateSubject.PolicyAttribute) is { } policy
            && new WorkerJoinGrant(worker, tenant, environments, policy) is var grant && grant.FindProblem() is null
            ? grant
            : null;
    }

    /// <summary>Describes the first invalid value, or returns null.</summary>
    public string? FindProblem() =>
        !WorkerCertificateAuthority.IsValidWorkerId(WorkerId)
            ? $"'{WorkerId}' is not a valid worker ID. Use 1 to {WorkerCertificateAuthority.MaxWorkerIdLength} letters, digits, dots, dashes or "
                + "underscores, starting with a letter or digit."
        : Tenant.Length is 0 or > MaxTenantLength || Tenant == WorkerCertificateAuthority.AllTenants || Tenant.Any(char.IsControl)
            ? $"'{Tenant}' is not a valid tenant. A joined worker serves one tenant."
        : Environments.Split(',') is { Length: > 3 } || Environments.Split(',').Any(e => e is not ("dev" or "staging" or "prod"))
            ? $"'{Environments}' is not a valid list of environments. Use dev, staging or prod, separated by commas."
        : Policy is not (DefaultPolicy or "team" or "accepted") ? $"'{Policy}' is not a valid worker policy. Use local, team or accepted."
        : null;

    /// <summary>Describes the grant for people and for the audit log.</summary>
    public string Describe() => $"tenant {Tenant}, environments {Environments}, policy {Policy}";

    // The subject has no O, so servers of every release refuse it as a worker's certificate.
    internal X500DistinguishedName BuildTokenSubject()
    {
        var name = StartSubject();
        name.AddOrganizationalUnitName($"{WorkerAttribute}={WorkerId}");
        name.AddOrganizationalUnitName($"{TenantAttribute}={Tenant}");
        return name.Build();
    }

    internal X500DistinguishedName BuildWorkerSubject()
    {
        var name = StartSubject();
        name.AddOrganizationName(Tenant);
        name.AddCommonName(WorkerId);
        return name.Build();
    }

    private X500DistinguishedNameBuilder StartSubject()
    {
        var name = new X500DistinguishedNameBuilder();
        name.AddOrganizationalUnitName($"{WorkerCertificateSubject.EnvironmentsAttribute}={Environments}");
        name.AddOrganizationalUnitName($"{WorkerCertificateSubject.PolicyAttribute}={Policy}");
        return name;
    }
}
