using System.Net;
using Cavra.Actors.Silo.Workers;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Settings;

/// <summary>How a silo joins others (docs/guides/cluster.md). Its text leaves the connection string out.</summary>
public sealed record ClusterSettings
{
    private const int MaxId = 100;

    /// <summary>Where silos find each other.</summary>
    public Membership Membership { get; init; }

    /// <summary>What of the cluster this process is.</summary>
    public ClusterRole Role { get; init; }

    /// <summary>Whether silos find each other; a silo that does not look is alone.</summary>
    public bool IsShared => Membership != Membership.None;

    /// <summary>Whether the grains are on other hosts, which this process calls.</summary>
    public bool IsClient => Role is ClusterRole.Client or ClusterRole.Worker;

    /// <summary>Connection string of the Redis that holds the membership; it may hold a password. Null with another membership.</summary>
    public string? Redis { get; init; }

    /// <summary>The cluster's name.</summary>
    public string Id { get; init; } = "";

    /// <summary>Where others reach this silo.</summary>
    public IPAddress Address { get; init; } = IPAddress.Loopback;

    /// <summary>Port for other silos; 0 takes a free one.</summary>
    public int SiloPort { get; init; }

    /// <summary>Port for clients; 0 takes a free one.</summary>
    public int GatewayPort { get; init; }

    /// <summary>How long a silo may be silent before the others take its grains over, 3 s to 5 min.</summary>
    public TimeSpan DeadAfter { get; init; }

    /// <summary>Certificates between the processes of the cluster; null for plain TCP.</summary>
    public ClusterTls? Tls { get; init; }

    /// <summary>How the gateway accepts worker agents, or null if it accepts only cluster members.</summary>
    public WorkerGatewaySettings? WorkerGateway { get; init; }

    /// <summary>Whether the Orleans dashboard watches the grains.</summary>
    public bool HasDashboard { get; init; }

    /// <summary>Leaves out what may hold a password.</summary>
    public override string ToString() => $"{nameof(ClusterSettings)} {{ {Role}, {Id}, {Membership}, {Address}, {SiloPort}, {GatewayPort} }}";

    /// <summary>Reads the settings.</summary>
    /// <exception cref="SettingException">One of them is wrong; the message names it and says what would be right.</exception>
    public static ClusterSettings Read(IConfiguration configuration)
    {
        var membership = ReadMembership(configuration);
        var id = SettingTable.ClusterId.Text(configuration)!;
        var address = SettingTable.ClusterAddress.Value(configuration);
        var cluster = new ClusterSettings
        {
            Membership = membership,
            Role = ReadRole(configuration, membership),
            Redis = membership == Membership.Redis ? SettingTable.ClusterRedis.Text(configuration) : null,
            Id = id.Length <= MaxId && id.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? id : throw SettingTable.ClusterId.Wrong(id),
            Address = address,
            SiloPort = SettingTable.SiloPort.Value(configuration),
            GatewayPort = SettingTable.GatewayPort.Value(configuration),
            DeadAfter = SettingTable.DeadAfter.Value(configuration),
            HasDashboard = SettingTable.Dashboard.Value(configuration),
            Tls = ReadTls(configuration, IPAddress.IsLoopback(address), membership),
        };
        return cluster with { WorkerGateway = WorkerGatewaySettings.Read(configuration, cluster) };
    }

    private static ClusterRole ReadRole(IConfiguration configuration, Membership membership)
    {
        var role = SettingTable.ClusterRole.Value(configuration);
        return role is ClusterRole.Both or ClusterRole.Database || membership != Membership.None
            ? role
            : throw new SettingException(
                SettingTable.ClusterRole.Variable,
                $"is {SettingTable.ClusterRole.Text(configuration)}, so {SettingTable.ClusterMembership.Variable} must be set to postgres or redis"
            );
    }

    // What silos tell each other is as good as the database itself: it crosses a network only under certificates.
    private static ClusterTls? ReadTls(IConfiguration configuration, bool isLoopback, Membership membership)
    {
        Setting[] settings = [SettingTable.ClusterCertificate, SettingTable.ClusterKey, SettingTable.ClusterAuthority];
        var files = settings.Select(s => s.Text(configuration)).ToArray();
        if (files.All(f => f is null))
        {
            return isLoopback || membership == Membership.None || SettingTable.PlainCluster.Value(configuration)
                ? null
                : throw new SettingException(
                    SettingTable.ClusterAddress.Variable,
                    $"is not a loopback address, so {string.Join(", ", settings.Select(s => s.Variable))} must be set. If the network is "
                        + $"already encrypted, set {SettingTable.PlainCluster.Variable}=true instead"
                );
        }

        for (var i = 0; i < files.Length; i++)
        {
            if (files[i] is not { } file)
                throw new SettingException(settings[i].Variable, "is missing: the certificate, key and CA must be set together");
            if (!File.Exists(file)) throw new SettingException(settings[i].Variable, $"refers to {file}, which does not exist");
        }

        return new ClusterTls(files[0]!, files[1]!, files[2]!);
    }

    // Hosts of one cluster share the database. A missing setting stops the start, not the first silo that cannot find another.
    private static Membership ReadMembership(IConfiguration configuration)
    {
        var membership = string.IsNullOrWhiteSpace(configuration[SettingTable.ClusterMembership.Key]) && IsPart(configuration)
            ? WhereOthersAre(configuration)
            : SettingTable.ClusterMembership.Value(configuration);
        if (membership != Membership.None && SettingTable.Database.Text(configuration) is null)
            throw new SettingException(
                SettingTable.ClusterMembership.Variable,
                $"is {membership.WireName()}, so {SettingTable.Database.Variable} must be set to the database that the silos share"
            );
        if (membership == Membership.Redis && SettingTable.ClusterRedis.Text(configuration) is null)
            throw new SettingException(
                SettingTable.ClusterMembership.Variable,
                $"is redis, so {SettingTable.ClusterRedis.Variable} must be {SettingTable.ClusterRedis.Bounds}"
            );
        return membership;
    }

    private static bool IsPart(IConfiguration configuration) =>
        SettingTable.ClusterRole.Value(configuration) is ClusterRole.Silo or ClusterRole.Client or ClusterRole.Worker;

    // An installation that names a Redis stays there: one half of its hosts would not find the other.
    private static Membership WhereOthersAre(IConfiguration configuration) =>
        SettingTable.ClusterRedis.Text(configuration) is null ? Membership.Postgres : Membership.Redis;
}

/// <summary>What a process is to its cluster.</summary>
public enum ClusterRole
{
    /// <summary>Silo and API host.</summary>
    Both,

    /// <summary>Silo; of the API only health and metrics.</summary>
    Silo,

    /// <summary>API host whose grains are on the silos.</summary>
    Client,

    /// <summary>Runs steps; of the API only health and metrics. Its grains are on the silos.</summary>
    Worker,

    /// <summary>Only the private PostgreSQL of the data directory, for the others on this machine.</summary>
    Database,
}

/// <summary>Files with which the processes of a cluster know each other.</summary>
/// <param name="Certificate">PEM of this process' certificate, for server and client use.</param>
/// <param name="Key">PEM of its private key.</param>
/// <param name="Authority">PEM of the CA that signs the certificates of this cluster, and of nobody else.</param>
public sealed record ClusterTls(string Certificate, string Key, string Authority);

/// <summary>Where the silos of a cluster find each other.</summary>
public enum Membership
{
    /// <summary>Nowhere: the silo is alone.</summary>
    None,

    /// <summary>In tables of the database.</summary>
    Postgres,

    /// <summary>In a Redis.</summary>
    Redis,
}
