using Cavra.Actors.Retention;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Retention;

/// <summary>What a silo or its client needs for retention.</summary>
public static class RetentionServices
{
    /// <summary>Adds what archives and removes old sessions in the background.</summary>
    public static IServiceCollection AddRetentionSweeper(this IServiceCollection services) => services
        .AddSingleton<SessionArchiver>()
        .AddSingleton<RetentionSweeper>()
        .AddHostedService(s => s.GetRequiredService<RetentionSweeper>());

    /// <summary>Adds the rules and the archive.</summary>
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
