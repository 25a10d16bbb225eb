using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Formats an evidence archive's manifest for display.</summary>
internal static class ArchiveManifestFormatter
{
    internal static string FormatSummary(ArchiveManifest archive) =>
        $"{archive.Runs.Length} runs for tenant {archive.TenantId}, requested from {FormatTimestamp(archive.Since)} to {FormatTimestamp(archive.Until)} "
            + $"UTC{(archive.Environment is { } environment ? $" in {environment}" : "")}, created {FormatTimestamp(archive.CreatedAt)} UTC for "
            + $"{archive.CreatedBy}";

    private static string FormatTimestamp(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
