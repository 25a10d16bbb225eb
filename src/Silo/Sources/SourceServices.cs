using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Grains.Sources;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Sources;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Sources;

/// <summary>What a host needs to follow repositories.</summary>
internal static class SourceServices
{
    /// <summary>Adds it, for silos and for their clients.</summary>
    public static IServiceCollection AddSources(this IServiceCollection services, SiloSettings settings)
    {
        services.AddHosted<ISourceDirectory, SourceDirectory>()
            .AddSingleton<SourceEditor>()
            .AddSingleton<CommitTaker>()
            .AddSingleton<PolicyProposer>()
            .AddSingleton<ISourceRepository, GitRepository>();
        return settings.Cluster.Role == ClusterRole.Client ? services : services.AddHostedService<SourceClock>();
    }
}
