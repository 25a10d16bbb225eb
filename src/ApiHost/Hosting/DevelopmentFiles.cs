using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Subjects;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>
/// Writes the files that clients of a development instance read from the data directory: local worker certificates and, once the server is
/// listening, <c>dev.json</c>.
/// </summary>
internal static class DevelopmentFiles
{
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    /// <summary>The users that have a token in <c>dev.json</c>.</summary>
    public static ImmutableArray<(string Name, string Tenant, ImmutableArray<string> Roles)> People => DevelopmentUsers.All;

    /// <summary>
    /// Writes a key, certificate and CA file for each local worker whose certificate is missing, invalid or expires within 30 days.
    /// </summary>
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

    /// <summary>Writes <c>dev.json</c>, which contains the server's addresses and the development tokens.</summary>
    public static DevFile Write(
        ApiSettings settings, string api, string agent, string database, DevelopmentIssuer? issuer, TimeProvider time, LoadedCertificate? port = null)
    {
        var file = settings.CreateDevFile(api, database) with
        {
            Agent = agent,
            AgentHosts = port is null || IPAddress.IsLoopback(settings.AgentAddress) ? null : string.Join(',', port.Hosts),
            AgentCa = settings.AgentTls?.Authority ?? settings.Data.WorkerAuthorityCertificate,
            Tokens = issuer is null ? ImmutableSortedDictionary<string, string>.Empty : Tokens(settings, issuer, time),
        };
        file.Write(settings.DevFile);
        return file;
    }

    private static ImmutableSortedDictionary<string, string> Tokens(ApiSettings settings, DevelopmentIssuer issuer, TimeProvider time) =>
        People.ToImmutableSortedDictionary(p => p.Name, p => issuer.Mint(
            new TokenRequest { Subject = p.Name, Tenant = p.Tenant, Roles = p.Roles, Issuer = settings.Issuer, Audience = settings.Audience }, time));
}
