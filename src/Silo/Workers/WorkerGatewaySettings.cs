using System.Net;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Workers;

/// <summary>Specifies how a silo's gateway accepts workers as grain clients.</summary>
/// <param name="Tls">The certificate that is presented to workers and the worker CA, or null to use the built-in CA.</param>
/// <param name="Address">The address that the gateway listens on.</param>
/// <param name="Names">Additional host names and addresses for a certificate that the built-in CA issues.</param>
public sealed record WorkerGatewaySettings(AgentTls? Tls, IPAddress Address, ImmutableArray<string> Names)
{
    /// <summary>Reads the settings. Returns null if this process does not accept workers on a gateway.</summary>
    /// <exception cref="SettingException">A setting is invalid, or the cluster does not use TLS.</exception>
    public static WorkerGatewaySettings? Read(IConfiguration configuration, ClusterSettings cluster)
    {
        // All roles may share one settings file, and only silos have a gateway.
        if (!SettingTable.AcceptWorkers.Value(configuration) || cluster.Role is not (ClusterRole.Both or ClusterRole.Silo)) return null;
        if (!cluster.IsShared)
            throw new SettingException(
                SettingTable.AcceptWorkers.Variable, $"requires a cluster: set {SettingTable.ClusterMembership.Variable} to postgres or redis");
        if (cluster.Tls is null)
            throw new SettingException(
                SettingTable.AcceptWorkers.Variable,
                "requires TLS between servers, because a gateway without TLS trusts every client: set "
                    + $"{SettingTable.ClusterCertificate.Variable}, {SettingTable.ClusterKey.Variable} and {SettingTable.ClusterAuthority.Variable}");
        return new(AgentTls.Read(configuration, Environment.CurrentDirectory), cluster.Address, AgentTls.ReadNames(configuration));
    }
}
