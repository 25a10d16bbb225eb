using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.Cli.Evidence;

/// <summary>Formats an evidence archive's manifest for display.</summary>
internal static class ArchiveManifestFormatter
{
    internal static string FormatSummary(ArchiveManifest archive) =>
        $"{archive.Runs.Length} runs for tenant {archive.TenantId}, requested from {FormatTimestamp(archive.Since)} to {FormatTimestamp(archive.Until)} "
            + $"UTC{(archive.Environment is { } environment ? $" in {environment}" : "")}, exported {FormatTimestamp(archive.CreatedAt)} UTC by "
            + $"{archive.CreatedBy}{DescribeCoverage(archive)}";

    private static string DescribeCoverage(ArchiveManifest archive)
    {
        if (archive.OnlyChanges)
            return "; changes only";
        if ((archive.Investigation?.TicketId ?? archive.TicketId) is not { } ticket || archive.HiddenRuns is not { } hidden)
            return "";
        var coverage = $"; complete for {ticket} until {FormatTimestamp(archive.Until)} UTC";
        return hidden == 0 ? coverage : $"{coverage}, except for {hidden} that {archive.CreatedBy} may not see";
    }

    private static string FormatTimestamp(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
}
