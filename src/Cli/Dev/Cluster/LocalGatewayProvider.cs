using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Cluster;

/// <summary>Provides the stable gateway ports and inter-server TLS that local workers need to connect as grain clients.</summary>
internal sealed class LocalGatewayProvider(CliContext context, DataDirectory data) : IDisposable
{
    private const int CertificateYears = 10;
    private readonly SortedDictionary<int, Socket> _ports = [];
    private Dictionary<string, string>? _tls;

    /// <summary>The gateway addresses of the silos configured so far, as <c>HOST:PORT</c>.</summary>
    internal IReadOnlyList<string> Addresses => [.. _ports.Values.Select(socket => socket.LocalEndPoint!.ToString()!)];

    /// <summary>Returns a silo's gateway settings. The port stays the same across restarts because workers identify silos by address.</summary>
    internal IEnumerable<KeyValuePair<string, string>> GetSiloVariables(int number)
    {
        if (!_ports.TryGetValue(number, out var socket)) _ports[number] = socket = ReservePort();
        var endPoint = (IPEndPoint)socket.LocalEndPoint!;
        yield return new("CAVRA_CLUSTER__ACCEPT_WORKERS", "true");
        yield return new("CAVRA_CLUSTER__ADDRESS", endPoint.Address.ToString());
        yield return new("CAVRA_CLUSTER__GATEWAY_PORT", LocalInstallation.ToInvariantString(endPoint.Port));
    }

    /// <summary>
    /// Returns the TLS settings shared by all servers. Generates a certificate for this cluster start unless the environment specifies one.
    /// </summary>
    internal Dictionary<string, string> GetTlsVariables() =>
        _tls ??= context.GetVariable("CAVRA_CLUSTER__TLS__CERT") is null ? WriteCertificate() : [];

    public void Dispose()
    {
        foreach (var socket in _ports.Values) socket.Dispose();
    }

    // Binding without listening reserves the port against other programs but still lets the silo bind it.
    private Socket ReservePort()
    {
        var address = IPAddress.TryParse(context.GetVariable("CAVRA_CLUSTER__ADDRESS"), out var configured) ? configured : IPAddress.Loopback;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, 0));
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new CliFailureException($"cannot listen on {address}: {e.Message}. Set CAVRA_CLUSTER__ADDRESS to an address of this machine.");
        }
    }

    private Dictionary<string, string> WriteCertificate()
    {
        var (certificateFile, keyFile) = (Path.Combine(data.KeysDirectory, "cluster.crt"), Path.Combine(data.KeysDirectory, "cluster.key"));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        using var certificate = new CertificateRequest("CN=Cavra local cluster", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now.AddDays(-1), now.AddYears(CertificateYears));
        PrivateFile.WriteAtomically(keyFile, key.ExportPkcs8PrivateKeyPem() + "\n");
        PrivateFile.WriteAtomically(certificateFile, certificate.ExportCertificatePem() + "\n");
        return new()
        {
            ["CAVRA_CLUSTER__TLS__CERT"] = certificateFile,
            ["CAVRA_CLUSTER__TLS__KEY"] = keyFile,
            ["CAVRA_CLUSTER__TLS__CA"] = certificateFile,
        };
    }
}
