using System.Net;
using Cavra.Actors.Installation.Keys;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.WorkerAgent.GrainClient;

/// <summary>The settings that a worker uses to connect to the cluster as a grain client.</summary>
/// <param name="Worker">The worker's name, which must be the common name of its certificate.</param>
/// <param name="Gateways">The silos' gateways, in the order in which they are tried.</param>
/// <param name="ClusterId">The Orleans cluster ID.</param>
/// <param name="Certificates">The worker's certificate and the CA that it trusts.</param>
public sealed record GrainClientOptions(string Worker, ImmutableArray<DnsEndPoint> Gateways, string ClusterId, CertificateFileMonitor Certificates)
{
    /// <summary>Changes the Orleans client's services. Tests use it to join TestingHost's in-memory network.</summary>
    internal Action<IServiceCollection>? ConfigureServices { get; init; }
}
