using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Approvals;

/// <summary>Registers the services that apply standing approvals to runs.</summary>
internal static class GrantServiceExtensions
{
    public static IServiceCollection AddStandingApprovals(this IServiceCollection services, SiloSettings settings)
    {
        if (settings.Cluster.Role != ClusterRole.Client) services.AddHostedService<GrantReviewService>();
        return services
            .AddSingleton<GrantUpdater>()
            .AddSingleton<GrantHolderReader>()
            .AddSingleton<StandingGrantReviewer>()
            .AddSingleton<StandingGrantMatcher>();
    }
}
