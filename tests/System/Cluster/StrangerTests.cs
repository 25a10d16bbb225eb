using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Tests clients that connect to the cluster's internal ports without a cluster certificate.</summary>
[Collection(ClusterCollection.Name)]
public sealed partial class StrangerTests(ClusterOfProcesses processes)
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task NoCertificateOrAWorkers_SiloAndGatewayHangUp_AMemberStays()
    {
        var cluster = processes.Running;
        var folder = cluster.Data.GetWorkerDirectory(DataDirectory.GetLocalWorkerId(1));
        using var worker = Certificate(Path.Combine(folder, "worker.crt"), Path.Combine(folder, "worker.key"));
        using var member = Certificate(cluster.Certificate, cluster.Key);
        // Redis also lists silos that other tests killed, so select one that is listening.
        var listening = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(e => e.Port).ToHashSet();
        var ports = Row()
            .Matches(await ClusterRedis.Say(cluster, "HGETALL cavra/members/cavra"))
            .Select(r => new[] { r.Groups["silo"], r.Groups["gateway"] }.Select(g => int.Parse(g.Value, CultureInfo.InvariantCulture)).ToArray())
            .First(listening.IsSupersetOf);

        foreach (var port in ports)
        {
            // Connect the member first, so that an idle timeout would close its connection before the others.
            await using var inside = await Connect(port, member);
            var leaves = HangsUp(inside);
            await using var nobody = await Connect(port, certificate: null);
            (await HangsUp(nobody).WaitAsync(Bound)).ShouldBeTrue();
            await using var stranger = await Connect(port, worker);
            (await HangsUp(stranger).WaitAsync(Bound)).ShouldBeTrue();
            (leaves.IsCompleted && await leaves).ShouldBeFalse();
        }
    }

    private static async Task<SslStream> Connect(int port, X509Certificate2? certificate)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", port);
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "cavra-cluster",
            ClientCertificates = certificate is null ? [] : [certificate],
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        });
        return tls;
    }

    // The handshake completes before the server validates the client certificate. The server then closes the connection, sends a greeting
    // or waits for data.
    private static async Task<bool> HangsUp(SslStream connection)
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

    private static X509Certificate2 Certificate(string certificate, string key)
    {
        using var pem = X509Certificate2.CreateFromPemFile(certificate, key);
        return X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), password: null);
    }

    [GeneratedRegex(@"127\.0\.0\.1:(?<silo>\d+)@.*ProxyPort\D+(?<gateway>\d+)", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Row();
}
