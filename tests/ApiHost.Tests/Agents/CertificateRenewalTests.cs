using System.Net.Security;
using System.Net.Sockets;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Keys;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Agents;

/// <summary>Tests certificates that are renewed in place while the server and worker run, as cert-manager does.</summary>
[Trait("Tier", "Slow")]
public sealed class CertificateRenewalTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-renewed-").FullName;
    private WorkerCertificateAuthority _authority = null!;

    public ValueTask InitializeAsync()
    {
        _authority = TestCertificateAuthority.LoadOrCreate(
            new DataDirectory(GetTempFilePath("pki")), new ManualTimeProvider(DateTimeOffset.UtcNow.AddYears(-2)));
        File.WriteAllText(GetTempFilePath("ca.crt"), _authority.CertificatePem);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task WorkerPort_CertificateFilesRenewed_ServesNewCertificate()
    {
        WriteCertificateFiles("port", _authority.IssueServerCertificate([], DateTimeOffset.UtcNow.AddDays(-300)));
        await using var host = await TestApiServer.StartAsync(new()
        {
            ["AGENT_TLS:CERT"] = GetTempFilePath("port.crt"),
            ["AGENT_TLS:KEY"] = GetTempFilePath("port.key"),
            ["AGENT_TLS:CA"] = GetTempFilePath("ca.crt")
        });
        var before = await GetServerCertificateExpiryAsync(host.WorkerAddress);

        WriteCertificateFiles("port", _authority.IssueServerCertificate([], DateTimeOffset.UtcNow));
        host.Api.Services.GetServices<CertificateFileMonitor>().Single().CheckForRenewal();

        (await GetServerCertificateExpiryAsync(host.WorkerAddress)).ShouldBeGreaterThan(before.AddDays(200));
        (await host.CreateClient(null).GetAsync("/metrics")).Text.ShouldContain("certificate_expires_in_seconds{certificate=\"agent_port\"");
    }

    [Fact]
    public async Task Worker_CertificateFilesRenewed_ConnectsWithNewCertificate()
    {
        WriteCertificateFiles("port", _authority.IssueServerCertificate([], DateTimeOffset.UtcNow));
        await using var host = await TestApiServer.StartAsync(new()
        {
            ["AGENT_TLS:CERT"] = GetTempFilePath("port.crt"),
            ["AGENT_TLS:KEY"] = GetTempFilePath("port.key"),
            ["AGENT_TLS:CA"] = GetTempFilePath("ca.crt")
        });
        // This certificate expired a day ago, so the handshake fails.
        WriteCertificateFiles("worker", _authority.IssueWorkerCertificate("w-renewed", "demo", DateTimeOffset.UtcNow.AddDays(-366)));
        using var files = CreateMonitor("worker", TimeProvider.System);
        await Should.ThrowAsync<HttpRequestException>(() => RegisterWorkerAsync(host, files));

        WriteCertificateFiles("worker", _authority.IssueWorkerCertificate("w-renewed", "demo", DateTimeOffset.UtcNow));
        files.CheckForRenewal();

        (await RegisterWorkerAsync(host, files)).Status.ShouldBe(200);
        (await host.CreateClient(null).GetAsync("/metrics")).Text.ShouldContain("certificate_expires_in_seconds{certificate=\"w-renewed\"");
    }

    [Fact]
    public async Task WorkerPort_ConfiguredTlsNames_AreTheOnlyNamesWorkersCanUse()
    {
        await using var host = await TestApiServer.StartAsync(new() { ["AGENT_ADDRESS"] = "0.0.0.0", ["AGENT_TLS:NAMES"] = "cavra.example, 127.0.0.2" });
        host.Authority.EnrollWorker(GetTempFilePath("remote"), "w-remote", "demo", DateTimeOffset.UtcNow);
        using var files = new CertificateFileMonitor("worker", GetTempFilePath("remote/worker.crt"), GetTempFilePath("remote/worker.key"), GetTempFilePath("remote/ca.crt"), TimeProvider.System,
            _ => null);

        foreach (var name in new[] { "cavra.example", "127.0.0.2" }) (await RegisterWorkerAsync(host, files, name)).Status.ShouldBe(200);

        host.Api.DevFile.AgentHosts!.Split(',').ShouldContain("cavra.example");
        await Should.ThrowAsync<HttpRequestException>(() => RegisterWorkerAsync(host, files, "other.example"));
    }

    private static async Task<TestApiResponse> RegisterWorkerAsync(TestApiServer host, CertificateFileMonitor files, string serverName = "127.0.0.1")
    {
        var handler = new SocketsHttpHandler
        {
            SslOptions = files.CreateTlsClientOptions(),
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(System.Net.IPAddress.Loopback, host.WorkerAddress.Port, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        using var http = new HttpClient(handler) { BaseAddress = new Uri($"https://{serverName}:{host.WorkerAddress.Port}") };
        return await new TestApiClient(http).PostAsync("/api/v1/agent/register", TestWorker.CreateRegistration());
    }

    private async Task<DateTime> GetServerCertificateExpiryAsync(Uri address)
    {
        WriteCertificateFiles("probe", _authority.IssueWorkerCertificate("w-probe", "demo", DateTimeOffset.UtcNow));
        using var files = CreateMonitor("probe", TimeProvider.System);
        using var socket = new TcpClient();
        await socket.ConnectAsync(address.Host, address.Port);
        await using var tls = new SslStream(socket.GetStream());
        var options = files.CreateTlsClientOptions();
        options.TargetHost = address.Host;
        await tls.AuthenticateAsClientAsync(options);
        return DateTime.Parse(tls.RemoteCertificate!.GetExpirationDateString(), System.Globalization.CultureInfo.CurrentCulture);
    }

    private CertificateFileMonitor CreateMonitor(string name, TimeProvider time) => new(name, GetTempFilePath(name + ".crt"), GetTempFilePath(name + ".key"), GetTempFilePath("ca.crt"), time, _ => null);

    private void WriteCertificateFiles(string name, IssuedCertificate issued)
    {
        File.WriteAllText(GetTempFilePath(name + ".crt"), issued.CertificatePem);
        File.WriteAllText(GetTempFilePath(name + ".key"), issued.KeyPem);
    }

    private string GetTempFilePath(string name) => Path.Combine(_folder, name);
}
