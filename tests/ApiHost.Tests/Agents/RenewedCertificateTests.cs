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
public sealed class RenewedCertificateTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-renewed-").FullName;
    private WorkerCertificateAuthority _authority = null!;

    public ValueTask InitializeAsync()
    {
        _authority = TestAuthority.LoadOrCreate(new DataDirectory(At("pki")), new ManualTimeProvider(DateTimeOffset.UtcNow.AddYears(-2)));
        File.WriteAllText(At("ca.crt"), _authority.CertificatePem);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task TheAgentPortsFiles_AreRenewed_NewConnectionsGetTheNewCertificate()
    {
        Write("port", _authority.IssueServerCertificate([], DateTimeOffset.UtcNow.AddDays(-300)));
        await using var host = await TestHost.Start(new()
        {
            ["AGENT_TLS:CERT"] = At("port.crt"),
            ["AGENT_TLS:KEY"] = At("port.key"),
            ["AGENT_TLS:CA"] = At("ca.crt")
        });
        var before = await Shown(host.AgentAddress);

        Write("port", _authority.IssueServerCertificate([], DateTimeOffset.UtcNow));
        host.Api.Services.GetServices<CertificateFileMonitor>().Single().CheckForRenewal();

        (await Shown(host.AgentAddress)).ShouldBeGreaterThan(before.AddDays(200));
        (await host.Client(null).Get("/metrics")).Text.ShouldContain("certificate_expires_in_seconds{certificate=\"agent_port\"");
    }

    [Fact]
    public async Task AWorkersFiles_AreRenewed_ItsNextConnectionShowsTheNewCertificate()
    {
        Write("port", _authority.IssueServerCertificate([], DateTimeOffset.UtcNow));
        await using var host = await TestHost.Start(new()
        {
            ["AGENT_TLS:CERT"] = At("port.crt"),
            ["AGENT_TLS:KEY"] = At("port.key"),
            ["AGENT_TLS:CA"] = At("ca.crt")
        });
        // This certificate expired a day ago, so the handshake fails.
        Write("worker", _authority.IssueWorkerCertificate("w-renewed", "demo", DateTimeOffset.UtcNow.AddDays(-366)));
        using var files = Files("worker", TimeProvider.System);
        await Should.ThrowAsync<HttpRequestException>(() => Register(host, files));

        Write("worker", _authority.IssueWorkerCertificate("w-renewed", "demo", DateTimeOffset.UtcNow));
        files.CheckForRenewal();

        (await Register(host, files)).Status.ShouldBe(200);
        (await host.Client(null).Get("/metrics")).Text.ShouldContain("certificate_expires_in_seconds{certificate=\"w-renewed\"");
    }

    [Fact]
    public async Task AnEnrolledWorker_ComesFromAnotherMachine_ByTheNameThatTheOptionGives()
    {
        await using var host = await TestHost.Start(new() { ["AGENT_ADDRESS"] = "0.0.0.0", ["AGENT_TLS:NAMES"] = "cavra.example, 127.0.0.2" });
        host.Authority.EnrollWorker(At("remote"), "w-remote", "demo", DateTimeOffset.UtcNow);
        using var files = new CertificateFileMonitor("worker", At("remote/worker.crt"), At("remote/worker.key"), At("remote/ca.crt"), TimeProvider.System,
            _ => null);

        foreach (var name in new[] { "cavra.example", "127.0.0.2" }) (await Register(host, files, name)).Status.ShouldBe(200);

        host.Api.DevFile.AgentHosts!.Split(',').ShouldContain("cavra.example");
        await Should.ThrowAsync<HttpRequestException>(() => Register(host, files, "other.example"));
    }

    private static async Task<ApiAnswer> Register(TestHost host, CertificateFileMonitor files, string name = "127.0.0.1")
    {
        var handler = new SocketsHttpHandler
        {
            SslOptions = files.CreateTlsClientOptions(),
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(System.Net.IPAddress.Loopback, host.AgentAddress.Port, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        using var http = new HttpClient(handler) { BaseAddress = new Uri($"https://{name}:{host.AgentAddress.Port}") };
        return await new ApiClient(http).Post("/api/v1/agent/register", TestWorker.Registration());
    }

    private async Task<DateTime> Shown(Uri address)
    {
        Write("probe", _authority.IssueWorkerCertificate("w-probe", "demo", DateTimeOffset.UtcNow));
        using var files = Files("probe", TimeProvider.System);
        using var socket = new TcpClient();
        await socket.ConnectAsync(address.Host, address.Port);
        await using var tls = new SslStream(socket.GetStream());
        var options = files.CreateTlsClientOptions();
        options.TargetHost = address.Host;
        await tls.AuthenticateAsClientAsync(options);
        return DateTime.Parse(tls.RemoteCertificate!.GetExpirationDateString(), System.Globalization.CultureInfo.CurrentCulture);
    }

    private CertificateFileMonitor Files(string name, TimeProvider time) => new(name, At(name + ".crt"), At(name + ".key"), At("ca.crt"), time, _ => null);

    private void Write(string name, IssuedCertificate issued)
    {
        File.WriteAllText(At(name + ".crt"), issued.CertificatePem);
        File.WriteAllText(At(name + ".key"), issued.KeyPem);
    }

    private string At(string name) => Path.Combine(_folder, name);
}
