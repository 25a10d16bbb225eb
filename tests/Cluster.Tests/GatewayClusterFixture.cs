using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Workers;
using Cavra.Actors.WorkerAgent.GrainClient;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Cluster;

/// <summary>A TestingHost cluster with mutual TLS and a worker CA, with helpers that connect the worker's real grain client to it.</summary>
public sealed class GatewayClusterFixture : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-gateway-").FullName;
    private readonly WorkerCertificateAuthority _authority = WorkerCertificateAuthority.Create(DateTimeOffset.UtcNow.AddYears(-2));
    private readonly List<CertificateFileMonitor> _monitors = [];
    private readonly Dictionary<string, (string Certificate, string Key)> _workerFiles = [];
    private string _trustedFile = "";

    internal ClusterTestHarness Cluster { get; private set; } = null!;

    internal bool AcceptsWorkers { get; init; } = true;

    public async ValueTask InitializeAsync() => Cluster = await ClusterTestHarness.StartAsync(new() { Settings = CreateSettings() });

    public async ValueTask DisposeAsync()
    {
        if (Cluster is not null) await Cluster.DisposeAsync();
        foreach (var files in _monitors) files.Dispose();
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    internal Dictionary<string, string> CreateSettings()
    {
        var now = DateTimeOffset.UtcNow;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var member = new CertificateRequest("CN=cluster", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        var gateway = _authority.IssueServerCertificate([], now);
        return new()
        {
            ["CLUSTER:ACCEPT_WORKERS"] = AcceptsWorkers.ToString(),
            ["CLUSTER:TLS:CERT"] = WriteFile(member.ExportCertificatePem()),
            ["CLUSTER:TLS:KEY"] = WriteFile(key.ExportPkcs8PrivateKeyPem()),
            ["CLUSTER:TLS:CA"] = WriteFile(member.ExportCertificatePem()),
            ["AGENT_TLS:CERT"] = WriteFile(gateway.CertificatePem),
            ["AGENT_TLS:KEY"] = WriteFile(gateway.KeyPem),
            ["AGENT_TLS:CA"] = _trustedFile = WriteFile(_authority.CertificatePem),
            ["WORKERS:HEARTBEAT"] = "1s",
        };
    }

    /// <summary>Enrolls a worker. Its certificate is valid for one year from <paramref name="issuedAt"/>.</summary>
    internal GrainClientOptions EnrollWorker(
        string worker, string tenant = "demo", DateTimeOffset? issuedAt = null, WorkerCertificateAuthority? signer = null)
    {
        var issued = (signer ?? _authority).IssueWorkerCertificate(worker, tenant, issuedAt ?? DateTimeOffset.UtcNow);
        var (certificate, key, trusted) = (WriteFile(issued.CertificatePem), WriteFile(issued.KeyPem), WriteFile(_authority.CertificatePem));
        _workerFiles[worker] = (certificate, key);
        _monitors.Add(new CertificateFileMonitor("worker", certificate, key, trusted, TimeProvider.System, _ => null));
        var silos = Cluster.Servers.Silos.Select(silo => silo.GetRequiredService<ILocalSiloDetails>()).ToList();
        var gateways = silos.Select(silo => new DnsEndPoint("127.0.0.1", silo.GatewayAddress.Endpoint.Port));
        return new(worker, [.. gateways], silos[0].ClusterId, _monitors[^1]) { ConfigureServices = JoinInMemoryNetwork };
    }

    /// <summary>Issues a new certificate for a worker's key and reloads the worker's files without waiting for the reload timer.</summary>
    internal void RenewCertificate(GrainClientOptions options, string tenant)
    {
        var (certificate, key) = _workerFiles[options.Worker];
        File.WriteAllText(
            certificate, _authority.IssueWorkerCertificate(options.Worker, tenant, DateTimeOffset.UtcNow, File.ReadAllText(key)).CertificatePem);
        options.Certificates.CheckForRenewal();
    }

    /// <summary>Replaces the silos' worker CA file and reloads it without waiting for the reload timer.</summary>
    internal void ReplaceWorkerAuthority(WorkerCertificateAuthority replacement)
    {
        File.WriteAllText(_trustedFile, replacement.CertificatePem);
        foreach (var silo in Cluster.Servers.Silos) silo.GetRequiredService<GatewayCertificates>().Files!.CheckForRenewal();
    }

    private void JoinInMemoryNetwork(IServiceCollection services)
    {
        var key = services.First(service => service.IsKeyedService && service.ServiceType == typeof(IConnectionFactory)).ServiceKey;
        services.AddKeyedSingleton(key, Cluster.Servers.ClientServices.GetRequiredKeyedService<IConnectionFactory>(key));
    }

    private string WriteFile(string text)
    {
        var path = Path.Combine(_folder, Guid.NewGuid().ToString("N"));
        File.WriteAllText(path, text);
        return path;
    }
}
