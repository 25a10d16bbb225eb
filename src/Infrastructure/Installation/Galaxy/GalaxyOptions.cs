using System.Net;
using System.Net.Sockets;

namespace Cavra.Actors.Installation.Galaxy;

/// <summary>Specifies where roles and collections can be downloaded from.</summary>
/// <param name="AllowedHosts">The allowed servers, each as <c>host</c> for port 443 or as <c>host:port</c>.</param>
public sealed record GalaxyOptions(IReadOnlyList<string> AllowedHosts)
{
    /// <summary>The environment variable that lists the allowed servers, for both the CLI and the server.</summary>
    public const string VariableName = "CAVRA_GALAXY__ALLOWED_HOSTS";

    /// <summary>A file with the CA certificates to trust, or null for those of the system.</summary>
    public string? CaFile { get; init; }

    /// <summary>The maximum size of the installed roles and collections, as a tar archive.</summary>
    public long MaxInstalledBytes { get; init; } = 512 << 20;

    /// <summary>Opens a connection to an allowed server.</summary>
    public Func<DnsEndPoint, CancellationToken, ValueTask<Stream>> ConnectAsync { get; init; } = ConnectDirectlyAsync;

    /// <summary>Parses a comma-separated list of servers, and reads the CA file from the variables that git uses.</summary>
    public static GalaxyOptions Parse(string? allowedHosts, Func<string, string?> getVariable) =>
        new((allowedHosts ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))
        {
            CaFile = new[] { getVariable("GIT_SSL_CAINFO"), getVariable("SSL_CERT_FILE") }.FirstOrDefault(File.Exists),
        };

    private static async ValueTask<Stream> ConnectDirectlyAsync(DnsEndPoint target, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(target, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
