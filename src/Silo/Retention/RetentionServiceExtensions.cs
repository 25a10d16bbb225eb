using Cavra.Actors.Retention;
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
    internal static IServiceCollection AddRetention(this IServiceCollection services, SiloSettings settings) =>
        services.AddSingleton(settings.Retention.Rules).AddSingleton<IEvidenceArchive>(_ => settings.Retention switch
        {
            { Store: { } store } => new S3EvidenceArchive(store),
            { Folder: { } folder } => new FolderEvidenceArchive(folder),
            _ => new NullEvidenceArchive(),
        });
}
