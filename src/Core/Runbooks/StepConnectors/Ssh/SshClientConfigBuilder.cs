using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// Builds the <c>ssh_config</c> and <c>known_hosts</c> files for the OpenSSH client. The worker's own SSH configuration is never used.
/// </summary>
public static class SshClientConfigBuilder
{
    internal const string ConfigFile = "ssh_config";

    /// <summary>The credential ID of the key used for certificate logins. No stored credential can have this ID.</summary>
    public const string CertificateKeyId = "_login";

    /// <summary>
    /// The file names of the certificates from the current and the previous SSH CA. Some hosts may still trust only the previous CA.
    /// </summary>
    public static readonly ImmutableArray<string> CertificateFiles = ["certificate-1", "certificate-2"];

    /// <summary>
    /// The file that bundles all certificates, each after its name, when one client logs in to several hosts. Only a limited number of
    /// files can be passed to a process, so the client's start script unpacks the bundle into a directory.
    /// </summary>
    public const string CertificateBundleFile = "certificates";

    /// <summary>Returns the names of a host's certificate files in the certificate bundle.</summary>
    public static ImmutableArray<string> GetCertificateFileNames(string host) => [.. CertificateFiles.Select(file => $"{host}-{file}")];

    private const string KnownHostsFile = "known_hosts";

    // Connecting times out after 10 seconds, and a silent connection after 15. `LogLevel INFO` makes the client print the server's login
    // messages.
    private const string BaseOptions = $"""
        Host *
          BatchMode yes
          StrictHostKeyChecking yes
          UserKnownHostsFile {ConnectorLaunch.FilesDirectory}/{KnownHostsFile}
          GlobalKnownHostsFile /dev/null
          UpdateHostKeys no
          IdentitiesOnly yes
          PreferredAuthentications publickey
          ConnectTimeout 10
          ServerAliveInterval 5
          ServerAliveCountMax 3
          LogLevel INFO
          EscapeChar none
          ForwardAgent no
          ForwardX11 no

        """;

    private const string SingleHostOptions = BaseOptions + $"""
          ControlMaster yes
          ControlPath {ConnectorConnection.SocketDirectory}/{ConnectorConnection.SocketFileName}
          PermitLocalCommand yes
          LocalCommand echo connected

        """;

    /// <summary>Returns the ID of the credential used to log in to the host.</summary>
    internal static string GetKeyCredentialId(PlannedHost host) => host.Certificate ? CertificateKeyId : host.KeyCredential;

    /// <summary>Builds the config and known hosts files for one host, whether it is reached directly or through a jump host.</summary>
    internal static ImmutableArray<ConnectorFile> BuildSingleHostFiles(PlannedHost host)
    {
        var config = FormatHostEntry(host, host.Name, host.Address);
        if (host.Certificate)
            config += string.Concat(CertificateFiles.Select(file => $"  CertificateFile {ConnectorLaunch.FilesDirectory}/{file}\n"));
        return [new ConnectorFile(ConfigFile, config + SingleHostOptions), new ConnectorFile(KnownHostsFile, FormatKnownHostsLines(host))];
    }

    /// <summary>
    /// Builds the config and known hosts files for a client that opens its own connections to several hosts. Each host is listed by name,
    /// and also by address if that is unique. Jump hosts are omitted, because the client uses routes to reach the hosts beyond them.
    /// </summary>
    /// <param name="persistConnections">Whether idle connections stay open for reuse.</param>
    internal static ImmutableArray<ConnectorFile> BuildMultiHostFiles(
        ImmutableArray<PlannedHost> hosts, ImmutableArray<ConnectorRoute> routes, bool persistConnections)
    {
        var addresses = hosts.ToLookup(h => h.Address, StringComparer.Ordinal);
        var routed = routes.ToDictionary(route => route.Hops[^1].Host, route => route.LocalAddress, StringComparer.Ordinal);
        var config = new StringBuilder();
        foreach (var host in hosts)
        {
            var names = addresses[host.Address].Count() == 1 ? $"{host.Name} {host.Address}" : host.Name;
            config.Append(FormatHostEntry(host, names, routed.GetValueOrDefault(host.Name, host.Address)));
            foreach (var file in host.Certificate ? GetCertificateFileNames(host.Name) : [])
                config.Append(CultureInfo.InvariantCulture, $"  CertificateFile {CertificateBundleFile}/{file}\n");
        }

        config.Append(BaseOptions).Append(persistConnections ? "  ControlMaster auto\n  ControlPersist 30\n" : "  ControlMaster no\n");
        return [new ConnectorFile(ConfigFile, config.ToString()),
            new ConnectorFile(KnownHostsFile, string.Concat(hosts.Select(FormatKnownHostsLines)))];
    }

    /// <summary>
    /// Returns the first <c>host:port</c> that the worker connects to in order to reach a host: its outermost jump host, or the host
    /// itself.
    /// </summary>
    internal static string GetFirstHopEndpoint(PlannedHost host)
    {
        var first = host.ConnectionChain.Last();
        var address = first.Address.Contains(':', StringComparison.Ordinal) ? $"[{first.Address}]" : first.Address;
        return string.Create(CultureInfo.InvariantCulture, $"{address}:{first.Port}");
    }

    private static string FormatKnownHostsLines(PlannedHost host) => string.Concat(host.HostKeys.Select(key => $"{host.Name} {key}\n"));

    private static string FormatHostEntry(PlannedHost host, string names, string address) => string.Create(CultureInfo.InvariantCulture, $"""
            Host {names}
              HostName {address}
              Port {host.Port}
              User {host.User}
              HostKeyAlias {host.Name}
              IdentityFile {ConnectorLaunch.CredentialsDirectory}/{GetKeyCredentialId(host)}

            """) + FormatOptionLines(host);

    private static string FormatOptionLines(PlannedHost host) => string.Concat(
        HostFieldDefinitions.SshOptions.Select(option => option.FormatPlanned(host) is { } value ? $"  {option.Keyword} {value}\n" : ""));
}
