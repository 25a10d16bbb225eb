using System.Net.NetworkInformation;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Who reaches the ports between hosts and has no certificate of the cluster.</summary>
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
        // Silos that other tests killed are listed too.
        var listening = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(e => e.Port).ToHashSet();
        var ports = Row()
            .Matches(await ClusterRedis.Say(cluster, "HGETALL cavra/members/cavra"))
            .Select(r => new[] { r.Groups["silo"], r.Groups["gateway"] }.Select(g => int.Parse(g.Value, CultureInfo.InvariantCulture)).ToArray())
            .First(listening.IsSupersetOf);

        foreach (var port in ports)
        {
            // First, so that it would also be the first to be hung up on for saying nothing.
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

    // The handshake ends before the other side has judged the certificate; then it hangs up, or greets, or listens.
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
