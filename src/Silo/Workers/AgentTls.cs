using System.Net;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Workers;

/// <summary>
/// The agent ports' files in an installation with a worker CA of its own (docs/guides/workers.md): the host then needs no CA key.
/// </summary>
/// <param name="Certificate">PEM of the ports' certificate.</param>
/// <param name="Key">PEM of its key.</param>
/// <param name="Authority">PEM of the CA that signs workers' certificates; of several while one replaces another.</param>
public sealed record AgentTls(string Certificate, string Key, string Authority)
{
    /// <summary>Reads the three settings; null when none of them is given.</summary>
    /// <exception cref="SettingException">Some are given and some are not, or a file does not exist.</exception>
    public static AgentTls? Read(IConfiguration configuration, string currentDirectory)
    {
        Setting[] settings = [ServerSettingTable.AgentCertificate, ServerSettingTable.AgentKey, ServerSettingTable.AgentAuthority];
        var given = settings.Where(s => s.Text(configuration) is not null).ToList();
        if (given.Count == 0) return null;
        if (settings.Except(given).FirstOrDefault() is { } missing)
            throw new SettingException(
                missing.Variable, $"is missing: {given[0].Variable} is set, and the certificate, key and CA must be set together");
        var paths = settings.Select(s => Path.GetFullPath(s.Text(configuration)!, currentDirectory)).ToArray();
        for (var i = 0; i < paths.Length; i++)
            if (!File.Exists(paths[i])) throw new SettingException(settings[i].Variable, $"refers to {paths[i]}, which does not exist");
        return new AgentTls(paths[0], paths[1], paths[2]);
    }

    /// <summary>Opens the configured files, which are read again when they are renewed.</summary>
    /// <exception cref="SettingException">A file holds no such thing.</exception>
    public CertificateFiles Open()
    {
        try
        {
            return new CertificateFiles("agent_port", Certificate, Key, Authority, TimeProvider.System, _ => null);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new SettingException(
                ServerSettingTable.AgentCertificate.Variable, $"({Certificate}, {Key}, {Authority}) cannot be used: {e.Message}");
        }
    }

    /// <summary>Reads the further names for a certificate from the installation's own CA.</summary>
    /// <exception cref="SettingException">One of them is not a host name or address.</exception>
    public static ImmutableArray<string> ReadNames(IConfiguration configuration)
    {
        var setting = ServerSettingTable.AgentNames;
        var names = (setting.Text(configuration) ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return names.FirstOrDefault(n => Uri.CheckHostName(n) == UriHostNameType.Unknown) is { } wrong ? throw setting.Wrong(wrong) : [.. names];
    }

    /// <summary>What the ports listen with where a CA of Cavra's own signs a certificate at each start.</summary>
    /// <param name="authority">The CA.</param>
    /// <param name="address">The address that the port listens on.</param>
    /// <param name="names">Further names by which workers reach it.</param>
    /// <param name="trusted">PEM of the CAs whose workers are let in.</param>
    public static LoadedCertificate Issue(WorkerAuthority authority, IPAddress address, IEnumerable<string> names, string trusted)
    {
        var issued = authority.IssueServer([Environment.MachineName, .. AddressesOf(address), .. names], DateTimeOffset.UtcNow);
        return LoadedCertificate.From(issued.CertificatePem, issued.KeyPem, trusted);
    }

    // A port that listens everywhere is reached by any of the machine's addresses.
    private static IEnumerable<string> AddressesOf(IPAddress listens)
    {
        if (!listens.Equals(IPAddress.Any) && !listens.Equals(IPAddress.IPv6Any)) return [listens.ToString()];
        return NetworkInterface.GetAllNetworkInterfaces()
            .Where(i => i.OperationalStatus == OperationalStatus.Up)
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .Select(a => a.Address)
            .Where(a => !a.IsIPv6LinkLocal)
            .Select(a => a.ToString());
    }
}
