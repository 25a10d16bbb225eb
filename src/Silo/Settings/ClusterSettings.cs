using System.Net;
using Cavra.Actors.Silo.Workers;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Settings;

/// <summary>Specifies how this process joins a cluster (docs/guides/cluster.md).</summary>
public sealed record ClusterSettings
{
    private const int MaxId = 100;

    /// <summary>The store that silos use to discover each other.</summary>
    public Membership Membership { get; init; }

    /// <summary>The role of this process in the cluster.</summary>
    public ClusterRole Role { get; init; }

    /// <summary>Whether the cluster has a shared membership store. Without one, the silo runs alone.</summary>
    public bool IsShared => Membership != Membership.None;

    /// <summary>Whether this process is an Orleans client that calls grains on other servers.</summary>
    public bool IsClient => Role is ClusterRole.Client or ClusterRole.Worker;

    /// <summary>The Redis connection string, which can contain a password. Null unless the membership store is Redis.</summary>
    public string? Redis { get; init; }

    /// <summary>The name of the cluster.</summary>
    public string Id { get; init; } = "";

    /// <summary>The address at which other silos and clients reach this silo.</summary>
    public IPAddress Address { get; init; } = IPAddress.Loopback;

    /// <summary>The port for connections from other silos; 0 selects a free port.</summary>
    public int SiloPort { get; init; }

    /// <summary>The port for connections from clients; 0 selects a free port.</summary>
    public int GatewayPort { get; init; }

    /// <summary>How long a silo can be unresponsive before other silos take over its grains. The range is 3 seconds to 5 minutes.</summary>
    public TimeSpan DeadAfter { get; init; }

    /// <summary>The certificate files for mutual TLS within the cluster, or null for plain TCP.</summary>
    public ClusterTls? Tls { get; init; }

    /// <summary>How the gateway accepts worker agents, or null if it accepts only cluster members.</summary>
    public WorkerGatewaySettings? WorkerGateway { get; init; }

    /// <summary>Whether the Orleans dashboard is enabled.</summary>
    public bool HasDashboard { get; init; }

    /// <summary>Omits the Redis connection string, which can contain a password.</summary>
    public override string ToString() => $"{nameof(ClusterSettings)} {{ {Role}, {Id}, {Membership}, {Address}, {SiloPort}, {GatewayPort} }}";

    /// <summary>Reads and validates the cluster settings.</summary>
    /// <exception cref="SettingException">A setting is invalid. The message names the setting and its allowed values.</exception>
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

    // Traffic between silos is as sensitive as the database, so it requires TLS on a non-loopback address unless plain TCP is explicitly
    // allowed.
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

    // The servers of a cluster must share a database. Fail at startup if a setting is missing, instead of later when a silo cannot find the
    // others.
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

    // Default to Redis if it is configured. Otherwise, an existing installation's servers could use different stores and not find each
    // other.
    private static Membership WhereOthersAre(IConfiguration configuration) =>
        SettingTable.ClusterRedis.Text(configuration) is null ? Membership.Postgres : Membership.Redis;
}

/// <summary>The role of a process in its cluster.</summary>
public enum ClusterRole
{
    /// <summary>Runs both a silo and the API.</summary>
    Both,

    /// <summary>Runs a silo. Its HTTP port serves only health checks and metrics.</summary>
    Silo,

    /// <summary>Runs the API as an Orleans client of the silos.</summary>
    Client,

    /// <summary>Runs steps as an Orleans client of the silos. Its HTTP port serves only health checks and metrics.</summary>
    Worker,

    /// <summary>Runs only the private PostgreSQL server in the data directory, for the other processes on this machine.</summary>
    Database,
}

/// <summary>The PEM files that the processes of a cluster use to authenticate each other.</summary>
/// <param name="Certificate">This process's certificate, valid for server and client authentication.</param>
/// <param name="Key">The certificate's private key.</param>
/// <param name="Authority">The CA certificate. The CA must sign certificates for this cluster only.</param>
public sealed record ClusterTls(string Certificate, string Key, string Authority);

/// <summary>The store that the silos of a cluster use to discover each other.</summary>
public enum Membership
{
    /// <summary>No store: the silo runs alone.</summary>
    None,

    /// <summary>Tables in the shared PostgreSQL database.</summary>
    Postgres,

    /// <summary>A Redis server.</summary>
    Redis,
}
