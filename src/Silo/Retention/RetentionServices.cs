using Cavra.Actors.Retention;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Registers the retention services for a silo or an Orleans client.</summary>
public static class RetentionServices
{
    /// <summary>Adds the background service that archives and deletes old sessions.</summary>
    public static IServiceCollection AddRetentionSweeper(this IServiceCollection services) => services
        .AddSingleton<SessionArchiver>()
        .AddSingleton<RetentionSweeper>()
        .AddHostedService(s => s.GetRequiredService<RetentionSweeper>());

    /// <summary>Adds the retention rules and the configured evidence archive.</summary>
    internal static IServiceCollection AddRetention(this IServiceCollection services, SiloSettings settings)
    {
        ObjectArchive.AddHttpClient(services);
        return services.AddSingleton(settings.Retention.Rules).AddSingleton<IEvidenceArchive>(s => settings.Retention switch
        {
            { Store: { } store } => new ObjectArchive(s.CreateHttpClient(nameof(ObjectArchive)), store, s.GetRequiredService<TimeProvider>()),
            { Folder: { } folder } => new FolderArchive(folder),
            _ => new NoArchive(),
        });
    }
}
