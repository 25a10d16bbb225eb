using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.Testing;

/// <summary>
/// A real nginx with the sample of deploy/proxy, on a free port of loopback. Only places are changed: certificate, ports, the API's address.
/// </summary>
public sealed class NginxServer : IAsyncDisposable
{
    /// <summary>Its public name.</summary>
    public const string Name = "cavra.example";

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-nginx-").FullName;
    private readonly Process _process;

    private NginxServer(Uri api, int port, string path, bool takesPathOff)
    {
        Port = port;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=" + Name, key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(At("cavra.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(At("cavra.key"), key.ExportPkcs8PrivateKeyPem());
        var sample = File.ReadAllText(Path.Combine(GeneratedDocument.Root, "deploy/proxy/nginx.conf"))
            .Replace("listen 443 ssl", $"listen 127.0.0.1:{Port} ssl", StringComparison.Ordinal)
            .Replace("127.0.0.1:8080", api.Authority, StringComparison.Ordinal)
            .Replace("location / {", $"location {path} {{", StringComparison.Ordinal)
            .Replace("proxy_pass http://cavra;", $"proxy_pass http://cavra{(takesPathOff ? "/" : "")};", StringComparison.Ordinal)
            .Replace("/etc/nginx/", _folder + "/", StringComparison.Ordinal);
        File.WriteAllText(At("nginx.conf"), $$"""
            {{(Environment.UserName == "root" ? "user root;" : "")}}
            daemon off; worker_processes 1; pid {{At("pid")}}; error_log stderr warn;
            events { worker_connections 64; }
            http {
              access_log off;
              client_body_temp_path {{At("body")}}; proxy_temp_path {{At("proxy")}}; fastcgi_temp_path {{At("fastcgi")}}; uwsgi_temp_path {{At(
                  "uwsgi")}}; scgi_temp_path {{At("scgi")}};
              {{sample}}
            }
            """);
        var program = File.Exists("/usr/sbin/nginx") ? "/usr/sbin/nginx" : "nginx";
        _process = Process.Start(new ProcessStartInfo(program,
            ["-p", _folder, "-c", At("nginx.conf"), "-e", "stderr"])
        { RedirectStandardError = true, UseShellExecute = false })!;
    }

    /// <summary>Where it listens on loopback.</summary>
    public int Port { get; }

    /// <summary>Starts it.</summary>
    /// <param name="api">The API's own address.</param>
    /// <param name="port">Where to listen; a free port when not given.</param>
    /// <param name="path">Below which path the API lies.</param>
    /// <param name="takesPathOff">Whether the API is asked without that path.</param>
    public static async Task<NginxServer> Start(Uri api, int? port = null, string path = "/", bool takesPathOff = false)
    {
        var server = new NginxServer(api, port ?? FreePort(), path, takesPathOff);
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(async cancellationToken =>
        {
            if (await Listens(server.Port)) return true;
            if (!server._process.HasExited) return false;
            throw new InvalidOperationException("nginx ended: " + await server._process.StandardError.ReadToEndAsync(cancellationToken));
        }, $"nginx to listen on port {server.Port}");
        return server;
    }

    /// <summary>A client that knows the proxy by its public name and comes from an address of its own.</summary>
    public HttpClient Client(string from = "127.0.0.1") => new(new SocketsHttpHandler
    {
        ConnectCallback = async (_, cancellationToken) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
            await socket.ConnectAsync(IPAddress.Loopback, Port, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        },
        SslOptions = new SslClientAuthenticationOptions
        {
            RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            certificate?.Subject == "CN=" + Name
        },
    })
    {
        BaseAddress = new Uri($"https://{Name}"),
    };

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private string At(string name) => Path.Combine(_folder, name);

    private static async Task<bool> Listens(int port)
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

    /// <summary>A port that nothing listens on now.</summary>
    public static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
