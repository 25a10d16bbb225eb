using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Grains.Sources;
using Cavra.Actors.Silo.Registries;
using Cavra.Actors.Silo.Settings;
using Cavra.Actors.Sources;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Sources;

/// <summary>Registers the services that sync runbooks from Git repositories.</summary>
internal static class SourceServiceExtensions
{
    /// <summary>Adds the repository sync services for a silo or an Orleans client.</summary>
    public static IServiceCollection AddRunbookSources(this IServiceCollection services, SiloSettings settings)
    {
        services.AddHostedSingleton<ISourceDirectory, SourceDirectory>()
            .AddSingleton<RunbookSourceEditor>()
            .AddSingleton<CommitImporter>()
            .AddSingleton<FolderArchiveService>()
            .AddSingleton<PolicyProposer>()
            .AddSingleton<ISourceRepositoryClient, GitSourceRepository>();
        services.AddHttpClient(nameof(LfsClient), client => client.Timeout = Timeout.InfiniteTimeSpan)
            .ConfigurePrimaryHttpMessageHandler(() => LfsHttpHandlerFactory.Create(new(settings.Notifications.AllowedPrivateTargets)));
        return settings.Cluster.Role == ClusterRole.Client ? services : services.AddHostedService<SourcePollingService>();
    }
}
