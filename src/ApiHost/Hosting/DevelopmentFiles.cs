using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Subjects;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// What a development installation's clients find in the data directory: local workers' certificates, and <c>dev.json</c> once the host listens.
/// </summary>
internal static class DevelopmentFiles
{
    private const string Tenant = "demo";
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    /// <summary>The tokens of <c>dev.json</c>: name, tenant, roles and groups.</summary>
    public static readonly ImmutableArray<(string Name, string Tenant, ImmutableArray<string> Roles)> People =
    [
        ("all_roles", Tenant, ["viewer", "operator", "approver", "admin", "auditor", "sre", "dba"]),
        ("viewer", Tenant, ["viewer"]),
        ("operator", Tenant, ["operator"]),
        ("operator2", Tenant, ["operator"]),
        ("approver", Tenant, ["approver", "sre"]),
        ("approver2", Tenant, ["approver", "sre", "dba"]),
        ("operator_approver", Tenant, ["operator", "approver", "sre"]),
        ("admin", Tenant, ["admin"]),
        ("admin2", Tenant, ["admin"]),
        ("auditor", Tenant, ["auditor"]),
        ("other_tenant", "other", ["operator", "approver"]),
    ];

    /// <summary>The same for the directory: quorums count them from the start.</summary>
    public static DevelopmentSubjects Subjects => new([.. People.Select(p => (new TenantId(p.Tenant), new Subject(p.Name, p.Roles)))]);

    /// <summary>Writes key, certificate and CA for each local worker that has none, or whose certificate is not good for another month.</summary>
    public static void WriteWorkers(ApiSettings settings, WorkerAuthorities authorities, TimeProvider time)
    {
        for (var n = 1; n <= settings.LocalWorkers; n++)
        {
            var id = DataDirectory.LocalWorkerId(n);
            var folder = settings.Data.Worker(id);
            if (IsGood(Path.Combine(folder, "worker.crt"), authorities.Port, time.GetUtcNow())) continue;
            authorities.Signing.Enroll(folder, id, WorkerAuthority.EveryTenant, time.GetUtcNow(), authorities.Trusted, keepsKey: true);
        }
    }

    private static bool IsGood(string path, LoadedCertificate port, DateTimeOffset now)
    {
        if (!File.Exists(path)) return false;
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(path));
            return certificate.NotAfter > now.Add(Month).LocalDateTime && port.Signed(certificate, WorkerAuthority.ClientUse);
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    /// <summary>Writes <c>dev.json</c>.</summary>
    public static DevFile Write(
        ApiSettings settings, string api, string agent, string database, DevelopmentIssuer? issuer, TimeProvider time, LoadedCertificate? port = null)
    {
        var data = settings.Data;
        var file = new DevFile
        {
            Api = api,
            Agent = agent,
            AgentHosts = port is null || IPAddress.IsLoopback(settings.AgentAddress) ? null : string.Join(',', port.Hosts),
            Console = api + "/",
            AgentCa = settings.AgentTls?.Authority ?? data.WorkerAuthorityCertificate,
            Jwks = settings.Jwks ?? data.Jwks,
            DataDir = data.Root,
            Database = database,
            Logs = data.Logs,
            Pids = data.PidsFile,
            Tokens = issuer is null ? ImmutableSortedDictionary<string, string>.Empty : Tokens(settings, issuer, time),
        };
        file.Write(settings.DevFile);
        return file;
    }

    private static ImmutableSortedDictionary<string, string> Tokens(ApiSettings settings, DevelopmentIssuer issuer, TimeProvider time) =>
        People.ToImmutableSortedDictionary(p => p.Name, p => issuer.Mint(
            new TokenRequest { Subject = p.Name, Tenant = p.Tenant, Roles = p.Roles, Issuer = settings.Issuer, Audience = settings.Audience }, time));
}
