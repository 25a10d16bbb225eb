using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Formats an evidence archive's manifest for display.</summary>
internal static class ArchiveWords
{
    internal static string Summary(ArchiveManifest archive) =>
        $"{archive.Runs.Length} runs for tenant {archive.TenantId}, requested from {Time(archive.Since)} to {Time(archive.Until)} "
            + $"UTC{(archive.Environment is { } environment ? $" in {environment}" : "")}, created {Time(archive.CreatedAt)} UTC for "
            + $"{archive.CreatedBy}";

    private static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
