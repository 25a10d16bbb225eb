using Cavra.Actors.Retention;
using Cavra.Actors.Silo.Hosting;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.Retention;

/// <summary>Registers the retention services for a silo or an Orleans client.</summary>
public static class RetentionServiceExtensions
{
    /// <summary>Adds the background service that archives and deletes old sessions.</summary>
    public static IServiceCollection AddRetentionSweeper(this IServiceCollection services) => services
        .AddSingleton<SessionArchiver>()
        .AddSingleton<RetentionSweeper>()
        .AddOutboundService(s => s.GetRequiredService<RetentionSweeper>());

    /// <summary>Adds the retention rules and the configured evidence archive.</summary>
    internal static IServiceCollection AddRetention(this IServiceCollection services, SiloSettings settings)
    {
        S3EvidenceArchive.AddHttpClient(services);
        return services.AddSingleton(settings.Retention.Rules).AddSingleton<IEvidenceArchive>(s => settings.Retention switch
        {
            { Store: { } store } => new S3EvidenceArchive(s.CreateHttpClient(nameof(S3EvidenceArchive)), store, s.GetRequiredService<TimeProvider>()),
            { Folder: { } folder } => new FolderEvidenceArchive(folder),
            _ => new NullEvidenceArchive(),
        });
    }
}
