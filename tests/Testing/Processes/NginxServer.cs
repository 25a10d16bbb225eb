using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Testing;

/// <summary>
/// Runs a real nginx on a free loopback port with the sample configuration from deploy/proxy. Only the certificate, ports, paths and API
/// address are replaced.
/// </summary>
public sealed class NginxServer : IAsyncDisposable
{
    /// <summary>The public host name of the proxy.</summary>
    public const string PublicHostName = "cavra.example";

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-nginx-").FullName;
    private readonly Process _process;

    private NginxServer(Uri api, int port, string pathPrefix, bool stripsPathPrefix)
    {
        Port = port;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=" + PublicHostName, key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(GetPath("cavra.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(GetPath("cavra.key"), key.ExportPkcs8PrivateKeyPem());
        var sample = File.ReadAllText(Path.Combine(GeneratedDocument.Root, "deploy/proxy/nginx.conf"))
            .Replace("listen 443 ssl", $"listen 127.0.0.1:{Port} ssl", StringComparison.Ordinal)
            .Replace("127.0.0.1:8080", api.Authority, StringComparison.Ordinal)
            .Replace("location / {", $"location {pathPrefix} {{", StringComparison.Ordinal)
            .Replace("proxy_pass http://cavra;", $"proxy_pass http://cavra{(stripsPathPrefix ? "/" : "")};", StringComparison.Ordinal)
            .Replace("/etc/nginx/", _folder + "/", StringComparison.Ordinal);
        File.WriteAllText(GetPath("nginx.conf"), $$"""
            {{(Environment.UserName == "root" ? "user root;" : "")}}
            daemon off; worker_processes 1; pid {{GetPath("pid")}}; error_log stderr warn;
            events { worker_connections 64; }
            http {
              access_log off;
              client_body_temp_path {{GetPath("body")}}; proxy_temp_path {{GetPath("proxy")}}; fastcgi_temp_path {{GetPath("fastcgi")}}; uwsgi_temp_path {{GetPath(
                  "uwsgi")}}; scgi_temp_path {{GetPath("scgi")}};
              {{sample}}
            }
            """);
        _process = Process.Start(new ProcessStartInfo(TestPrograms.Require("nginx"),
            ["-p", _folder, "-c", GetPath("nginx.conf"), "-e", "stderr"])
        { RedirectStandardError = true, UseShellExecute = false })!;
    }

    /// <summary>The loopback port that nginx listens on.</summary>
    public int Port { get; }

    /// <summary>Starts nginx and waits until it listens.</summary>
    /// <param name="api">The address of the upstream API.</param>
    /// <param name="port">The port to listen on. Defaults to a free port.</param>
    /// <param name="pathPrefix">The path prefix under which the proxy serves the API.</param>
    /// <param name="stripsPathPrefix">Whether the proxy removes the prefix before it forwards a request.</param>
    public static async Task<NginxServer> StartAsync(Uri api, int? port = null, string pathPrefix = "/", bool stripsPathPrefix = false)
    {
        var server = new NginxServer(api, port ?? FindFreePort(), pathPrefix, stripsPathPrefix);
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(async cancellationToken =>
        {
            if (await IsListeningAsync(server.Port)) return true;
            if (!server._process.HasExited) return false;
            throw new InvalidOperationException("nginx ended: " + await server._process.StandardError.ReadToEndAsync(cancellationToken));
        }, $"nginx to listen on port {server.Port}");
        return server;
    }

    /// <summary>Creates a client that addresses the proxy by its public host name and connects from the given source IP address.</summary>
    public HttpClient CreateClient(string sourceAddress = "127.0.0.1") => new(new SocketsHttpHandler
    {
        ConnectCallback = async (_, cancellationToken) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            socket.Bind(new IPEndPoint(IPAddress.Parse(sourceAddress), 0));
            await socket.ConnectAsync(IPAddress.Loopback, Port, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        },
        SslOptions = new SslClientAuthenticationOptions
        {
            RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            certificate?.Subject == "CN=" + PublicHostName
        },
    })
    {
        BaseAddress = new Uri($"https://{PublicHostName}"),
    };

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private string GetPath(string name) => Path.Combine(_folder, name);

    private static async Task<bool> IsListeningAsync(int port)
    {
        using var socket = new TcpClient();
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Returns a loopback port that is currently unused.</summary>
    public static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
