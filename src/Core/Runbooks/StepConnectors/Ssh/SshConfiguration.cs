using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>The files that the OpenSSH client reads for one host: nothing of the worker's own configuration counts.</summary>
public static class SshConfiguration
{
    internal const string ConfigFile = "ssh_config";

    /// <summary>Id of the key for logins by certificate among a step's credentials; no stored credential can have it.</summary>
    public const string LoginKey = "_login";

    /// <summary>Certificates of the SSH CA, and of the one before it while hosts may know that one only.</summary>
    public static readonly ImmutableArray<string> CertificateFiles = ["certificate-1", "certificate-2"];

    /// <summary>
    /// Where one client logs in at several hosts, the file with all certificates, each behind its name. A process can be shown only so many files:
    /// the client's own start makes a folder of it.
    /// </summary>
    public const string ManyCertificates = "certificates";

    /// <summary>The names of a host's certificates there.</summary>
    public static ImmutableArray<string> FilesOf(string host) => [.. CertificateFiles.Select(file => $"{host}-{file}")];

    private const string KnownHostsFile = "known_hosts";

    // A host that does not answer costs 10 s, one that falls silent 15 s. At the level INFO the client passes on what the server says of a login.
    private const string Careful = $"""
        Host *
          BatchMode yes
          StrictHostKeyChecking yes
          UserKnownHostsFile {ConnectorLaunch.Folder}/{KnownHostsFile}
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

    private const string Common = Careful + $"""
          ControlMaster yes
          ControlPath {ConnectorConnection.Folder}/{ConnectorConnection.Socket}
          PermitLocalCommand yes
          LocalCommand echo connected

        """;

    /// <summary>Id of the credential that logs in.</summary>
    internal static string KeyOf(PlannedHost host) => host.Certificate ? LoginKey : host.KeyCredential;

    /// <summary>Configuration and known host keys for one host, however it is reached.</summary>
    internal static ImmutableArray<ConnectorFile> Files(PlannedHost host)
    {
        var config = Entry(host, host.Name, host.Address);
        if (host.Certificate)
            config += string.Concat(CertificateFiles.Select(file => $"  CertificateFile {ConnectorLaunch.Folder}/{file}\n"));
        return [new ConnectorFile(ConfigFile, config + Common), new ConnectorFile(KnownHostsFile, Known(host))];
    }

    /// <summary>
    /// The same for many hosts, for a client that opens its connections itself. Each host is known by its name, and by its address where no other
    /// has that one. Jump hosts are not listed: the client reaches the hosts behind them through routes.
    /// </summary>
    /// <param name="keeps">Whether a connection stays open for a while.</param>
    internal static ImmutableArray<ConnectorFile> OfMany(ImmutableArray<PlannedHost> hosts, ImmutableArray<ConnectorRoute> routes, bool keeps)
    {
        var addresses = hosts.ToLookup(h => h.Address, StringComparer.Ordinal);
        var routed = routes.ToDictionary(route => route.Way[^1].Host, route => route.LocalAddress, StringComparer.Ordinal);
        var config = new StringBuilder();
        foreach (var host in hosts)
        {
            var names = addresses[host.Address].Count() == 1 ? $"{host.Name} {host.Address}" : host.Name;
            config.Append(Entry(host, names, routed.GetValueOrDefault(host.Name, host.Address)));
            foreach (var file in host.Certificate ? FilesOf(host.Name) : [])
                config.Append(CultureInfo.InvariantCulture, $"  CertificateFile {ManyCertificates}/{file}\n");
        }

        config.Append(Careful).Append(keeps ? "  ControlMaster auto\n  ControlPersist 30\n" : "  ControlMaster no\n");
        return [new ConnectorFile(ConfigFile, config.ToString()), new ConnectorFile(KnownHostsFile, string.Concat(hosts.Select(Known)))];
    }

    /// <summary>What a client on the worker connects to first on its way to a host, <c>host:port</c>.</summary>
    internal static string FirstStop(PlannedHost host)
    {
        var first = host.Way.Last();
        var address = first.Address.Contains(':', StringComparison.Ordinal) ? $"[{first.Address}]" : first.Address;
        return string.Create(CultureInfo.InvariantCulture, $"{address}:{first.Port}");
    }

    private static string Known(PlannedHost host) => string.Concat(host.HostKeys.Select(key => $"{host.Name} {key}\n"));

    private static string Entry(PlannedHost host, string names, string address) => string.Create(CultureInfo.InvariantCulture, $"""
            Host {names}
              HostName {address}
              Port {host.Port}
              User {host.User}
              HostKeyAlias {host.Name}
              IdentityFile {ConnectorLaunch.Credentials}/{KeyOf(host)}

            """);
}
