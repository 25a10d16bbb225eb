using System.Net;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Workers;

/// <summary>Specifies how a silo's gateway accepts workers as grain clients.</summary>
/// <param name="Tls">The certificate that is presented to workers and the worker CA, or null to use the built-in CA.</param>
/// <param name="Address">The address that the gateway listens on.</param>
/// <param name="Names">Additional host names and addresses for a certificate that the built-in CA issues.</param>
public sealed record WorkerGatewaySettings(WorkerTlsFiles? Tls, IPAddress Address, ImmutableArray<string> Names)
{
    /// <summary>Reads the settings. Returns null if this process does not accept workers on a gateway.</summary>
    /// <exception cref="SettingException">A setting is invalid, or the cluster does not use TLS.</exception>
    public static WorkerGatewaySettings? FromConfiguration(IConfiguration configuration, ClusterSettings cluster)
    {
        // All roles may share one settings file, and only silos have a gateway.
        if (!SiloSettingTable.AcceptWorkers.GetValue(configuration) || cluster.Role is not (ClusterRole.Both or ClusterRole.Silo)) return null;
        if (!cluster.IsShared)
            throw new SettingException(
                SiloSettingTable.AcceptWorkers.VariableName,
                $"requires a cluster: set {SiloSettingTable.ClusterMembership.VariableName} to postgres or redis");
        if (cluster.Tls is null)
            throw new SettingException(
                SiloSettingTable.AcceptWorkers.VariableName,
                "requires TLS between servers, because a gateway without TLS trusts every client: set "
                    + $"{SiloSettingTable.ClusterCertificate.VariableName}, {SiloSettingTable.ClusterKey.VariableName} and {SiloSettingTable.ClusterAuthority.VariableName}");
        return new(WorkerTlsFiles.FromConfiguration(configuration, Environment.CurrentDirectory), cluster.Address,
            WorkerTlsFiles.ReadAlternativeNames(configuration));
    }
}
