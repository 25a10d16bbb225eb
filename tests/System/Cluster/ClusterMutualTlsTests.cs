using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Tests clients that connect to the cluster's internal ports without a cluster certificate.</summary>
[Collection(ClusterCollection.Name)]
public sealed partial class ClusterMutualTlsTests(ProcessClusterFixture processes)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task SiloAndGateway_MissingOrWorkerCertificate_CloseConnection()
    {
        var cluster = processes.Running;
        var folder = cluster.Data.GetWorkerDirectory(DataDirectory.GetLocalWorkerId(1));
        using var worker = LoadCertificate(Path.Combine(folder, "worker.crt"), Path.Combine(folder, "worker.key"));
        using var member = LoadCertificate(cluster.CertificatePath, cluster.KeyPath);
        // Redis also lists silos that other tests killed, so select one that is listening.
        var listening = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(e => e.Port).ToHashSet();
        var ports = CreateMemberPortsRegex()
            .Matches(await MembershipRedisClient.SendCommandAsync(cluster, "HGETALL cavra/members/cavra"))
            .Select(r => new[] { r.Groups["silo"], r.Groups["gateway"] }.Select(g => int.Parse(g.Value, CultureInfo.InvariantCulture)).ToArray())
            .First(listening.IsSupersetOf);

        foreach (var port in ports)
        {
            // Connect the member first, so that an idle timeout would close its connection before the others.
            await using var memberStream = await ConnectWithTlsAsync(port, member);
            var memberClosed = IsClosedByPeerAsync(memberStream);
            await using var anonymousStream = await ConnectWithTlsAsync(port, certificate: null);
            (await IsClosedByPeerAsync(anonymousStream).WaitAsync(WaitTimeout)).ShouldBeTrue();
            await using var workerStream = await ConnectWithTlsAsync(port, worker);
            (await IsClosedByPeerAsync(workerStream).WaitAsync(WaitTimeout)).ShouldBeTrue();
            (memberClosed.IsCompleted && await memberClosed).ShouldBeFalse();
        }
    }

    private static async Task<SslStream> ConnectWithTlsAsync(int port, X509Certificate2? certificate)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", port);
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "cavra-cluster",
            ClientCertificates = certificate is null ? [] : [certificate],
            RemoteCertificateValidationCallback = (_, serverCertificate, _, _) => serverCertificate is not null,
        });
        return tls;
    }

    // The handshake completes before the server validates the client certificate. The server then closes the connection, sends a greeting
    // or waits for data.
    private static async Task<bool> IsClosedByPeerAsync(SslStream connection)
    {
        try
        {
            return await connection.ReadAsync(new byte[1]) == 0;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private static X509Certificate2 LoadCertificate(string certificatePath, string keyPath)
    {
        using var pem = X509Certificate2.CreateFromPemFile(certificatePath, keyPath);
        return X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), password: null);
    }

    [GeneratedRegex(@"127\.0\.0\.1:(?<silo>\d+)@.*ProxyPort\D+(?<gateway>\d+)", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex CreateMemberPortsRegex();
}
