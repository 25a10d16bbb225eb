using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>The format of a host file. INI, YAML and JSON are distinguished by content.</summary>
[JsonConverter(typeof(KebabCaseEnumConverter<HostFileFormat>))]
public enum HostFileFormat
{
    /// <summary>An Ansible inventory: INI, YAML, or the output of <c>ansible-inventory --list</c>.</summary>
    Ansible,

    /// <summary>An OpenSSH client configuration file.</summary>
    SshConfig,

    /// <summary>A table with column names in the first line.</summary>
    Csv,

    /// <summary>A JSON list of hosts, such as the output of <c>cavra host list -o json</c>.</summary>
    Json,
}

/// <summary>A host as listed in a host file. A property is null if the file does not specify it.</summary>
/// <param name="Line">The host's line in the file, or 0 if unknown.</param>
public sealed record ListedHost(string Name, int Line)
{
    /// <summary>The DNS name or IP address. Defaults to the host's name.</summary>
    public string? Address { get; init; }

    public int? Port { get; init; }

    /// <summary>The SSH username.</summary>
    public string? User { get; init; }

    /// <summary>The host to connect through. Empty if the file specifies a direct connection.</summary>
    public string? JumpHost { get; init; }

    /// <summary>The ID of the credential that holds the private key.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>Whether steps log in with an SSH certificate.</summary>
    public bool? Certificate { get; init; }

    /// <summary>The source addresses from which the SSH certificate is valid.</summary>
    public string? LoginFrom { get; init; }

    /// <summary>The SSH key exchange algorithms, or <c>default</c> to restore OpenSSH's default.</summary>
    public string? KeyExchange { get; init; }

    /// <summary>Whether SSH steps get the variables of the user's login profile.</summary>
    public bool? LoginProfile { get; init; }

    /// <summary>The network segment of the workers that can reach the host.</summary>
    public string? NetworkSegment { get; init; }

    /// <summary>The privilege escalation program, such as sudo or doas.</summary>
    public BecomeMethod? BecomeMethod { get; init; }

    /// <summary>The ID of the credential that holds the privilege escalation password.</summary>
    public string? BecomeCredential { get; init; }

    /// <summary>The accepted SSH host keys, or <c>default</c> if the file lists none.</summary>
    public ImmutableArray<string> HostKeys { get; init; }

    public TargetEnvironment? Environment { get; init; }

    /// <summary>Whether the host appears in the file only as another host's jump host.</summary>
    public bool IsImplied { get; init; }

    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The user to use for a jump host that specifies none. It is taken from a host that connects through the jump host.</summary>
    public string? FallbackUser { get; init; }

    /// <summary>The jump hosts in connection order, before <see cref="JumpChainResolver"/> resolves them to host names.</summary>
    internal ImmutableArray<ListedHost> JumpChain { get; init; }

    /// <summary>For a jump host, whether its address, port and user are complete, so that ssh would not take them from anywhere else.</summary>
    internal bool IsFullySpecified { get; init; }
}

/// <summary>The result of parsing a host file.</summary>
/// <param name="Hosts">The hosts in the file. Empty if there are any problems.</param>
/// <param name="Problems">The errors that prevent the import, in line order.</param>
/// <param name="Warnings">Messages about data that was skipped.</param>
public sealed record HostFile(ImmutableArray<ListedHost> Hosts, ImmutableArray<string> Problems, ImmutableArray<string> Warnings)
{
    /// <summary>The maximum size of a host file, in bytes.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>The hosts that the file lists, but whose connection settings are unknown. An import leaves them as they are.</summary>
    public ImmutableArray<string> SkippedHosts { get; init; } = [];

    /// <summary>The <see cref="Warnings"/> that name the <see cref="SkippedHosts"/>.</summary>
    public ImmutableArray<string> SkipMessages { get; init; } = [];
}
