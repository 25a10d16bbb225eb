using System.Net;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// The TLS files for the worker ports in an installation that supplies its own worker CA (docs/guides/workers.md). The server then needs no
/// CA key.
/// </summary>
/// <param name="Certificate">The PEM file with the server certificate for the ports.</param>
/// <param name="Key">The PEM file with the certificate's private key.</param>
/// <param name="Authority">The PEM file with the CA that signs worker certificates. It can contain several CAs during a rotation.</param>
public sealed record WorkerTlsFiles(string Certificate, string Key, string Authority)
{
    /// <summary>Reads the certificate, key and CA settings. Returns null if none of them is set.</summary>
    /// <exception cref="SettingException">Only some of the settings are set, or a file does not exist.</exception>
    public static WorkerTlsFiles? FromConfiguration(IConfiguration configuration, string currentDirectory)
    {
        Setting[] settings = [ServerSettingTable.WorkerTlsCertificate, ServerSettingTable.WorkerTlsKey, ServerSettingTable.WorkerTlsAuthority];
        var configured = settings.Where(s => s.GetText(configuration) is not null).ToList();
        if (configured.Count == 0) return null;
        if (settings.Except(configured).FirstOrDefault() is { } missing)
            throw new SettingException(
                missing.VariableName, $"is missing: {configured[0].VariableName} is set, and the certificate, key and CA must be set together");
        var paths = settings.Select(s => Path.GetFullPath(s.GetText(configuration)!, currentDirectory)).ToArray();
        for (var i = 0; i < paths.Length; i++)
            if (!File.Exists(paths[i])) throw new SettingException(settings[i].VariableName, $"refers to {paths[i]}, which does not exist");
        return new WorkerTlsFiles(paths[0], paths[1], paths[2]);
    }

    /// <summary>Loads the configured files. They are reloaded when they are renewed.</summary>
    /// <exception cref="SettingException">A file does not contain a valid certificate or key.</exception>
    public CertificateFileMonitor LoadCertificates()
    {
        try
        {
            return new CertificateFileMonitor("agent_port", Certificate, Key, Authority, TimeProvider.System, _ => null);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new SettingException(
                ServerSettingTable.WorkerTlsCertificate.VariableName, $"({Certificate}, {Key}, {Authority}) cannot be used: {e.Message}");
        }
    }

    /// <summary>Reads the additional subject alternative names for a server certificate that the built-in CA issues.</summary>
    /// <exception cref="SettingException">A name is not a valid host name or IP address.</exception>
    public static ImmutableArray<string> ReadAlternativeNames(IConfiguration configuration)
    {
        var setting = ServerSettingTable.WorkerTlsNames;
        var names = (setting.GetText(configuration) ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return names.FirstOrDefault(n => Uri.CheckHostName(n) == UriHostNameType.Unknown) is { } invalidName
            ? throw setting.CreateInvalidValueException(invalidName)
            : [.. names];
    }

    /// <summary>
    /// Issues the server certificate for the worker ports from Cavra's built-in CA. A new certificate is issued at each start.
    /// </summary>
    /// <param name="address">The address that the port listens on.</param>
    /// <param name="names">Additional names by which workers reach the port.</param>
    /// <param name="trustedCaPem">The PEM text of the CAs whose worker certificates are accepted.</param>
    public static LoadedCertificate IssueServerCertificate(
        WorkerCertificateAuthority authority, IPAddress address, IEnumerable<string> names, string trustedCaPem)
    {
        var issued = authority.IssueServerCertificate([Environment.MachineName, .. GetReachableAddresses(address), .. names], DateTimeOffset.UtcNow);
        return LoadedCertificate.FromPem(issued.CertificatePem, issued.KeyPem, trustedCaPem);
    }

    // A port that listens on a wildcard address can be reached at any of the machine's addresses.
    private static IEnumerable<string> GetReachableAddresses(IPAddress listenAddress)
    {
        if (!listenAddress.Equals(IPAddress.Any) && !listenAddress.Equals(IPAddress.IPv6Any)) return [listenAddress.ToString()];
        return NetworkInterface.GetAllNetworkInterfaces()
            .Where(i => i.OperationalStatus == OperationalStatus.Up)
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Select(a => a.Address)
            .Where(a => !a.IsIPv6LinkLocal)
            .Select(a => a.ToString());
    }
}
