using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Forms of a file that lists hosts. The reader tells INI, YAML and JSON apart by their content.</summary>
[JsonConverter(typeof(KebabCaseEnumConverter<HostFileFormat>))]
public enum HostFileFormat
{
    /// <summary>An Ansible inventory: INI, YAML, or the output of <c>ansible-inventory --list</c>.</summary>
    Ansible,

    /// <summary>A client configuration of OpenSSH.</summary>
    SshConfig,

    /// <summary>A table with column names in its first line.</summary>
    Csv,

    /// <summary>A list of hosts, also as <c>cavra host list -o json</c> writes it.</summary>
    Json,
}

/// <summary>A host as a file lists it; null where the file says nothing.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Line">Where it stands in the file; 0 when that is not known.</param>
public sealed record ListedHost(string Name, int Line)
{
    /// <summary>Host name or IP address; the name when absent.</summary>
    public string? Address { get; init; }

    /// <summary>TCP port.</summary>
    public int? Port { get; init; }

    /// <summary>Account that logs in.</summary>
    public string? User { get; init; }

    /// <summary>Host to connect through; empty when the file says that there is none.</summary>
    public string? JumpHost { get; init; }

    /// <summary>Id of the credential that holds the private key.</summary>
    public string? KeyCredential { get; init; }

    /// <summary>Whether steps log in by a certificate.</summary>
    public bool? Certificate { get; init; }

    /// <summary>Addresses from which such a certificate counts.</summary>
    public string? LoginFrom { get; init; }

    /// <summary>The program by which its account acts as another one.</summary>
    public BecomeMethod? BecomeMethod { get; init; }

    /// <summary>Id of the credential with the password that this program asks for.</summary>
    public string? BecomeCredential { get; init; }

    /// <summary>Accepted host keys; default when the file has none.</summary>
    public ImmutableArray<string> HostKeys { get; init; }

    /// <summary>The environment.</summary>
    public TargetEnvironment? Environment { get; init; }

    /// <summary>Whether it only stands there as the jump host of another one.</summary>
    public bool IsImplied { get; init; }

    /// <summary>Labels.</summary>
    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The account of the hosts behind it, for a jump host whose own account nobody says.</summary>
    public string? OtherUser { get; init; }

    /// <summary>The jump hosts to it, the first one first, until their names are known (<see cref="ListedWays"/>).</summary>
    internal ImmutableArray<ListedHost> Way { get; init; }

    /// <summary>Of a jump host: whether its address, port and account are all that ssh would take.</summary>
    internal bool IsExact { get; init; }
}

/// <summary>What a file says.</summary>
/// <param name="Hosts">Its hosts; none with a problem.</param>
/// <param name="Problems">Why it cannot be imported, in the order of its lines.</param>
/// <param name="Warnings">What was left out.</param>
public sealed record HostFile(ImmutableArray<ListedHost> Hosts, ImmutableArray<string> Problems, ImmutableArray<string> Warnings)
{
    /// <summary>Most bytes of a file.</summary>
    public const int MaxBytes = 8 << 20;
}
